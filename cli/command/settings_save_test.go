package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestSavingTheModeChangesNothingElse(t *testing.T) {
	const added = `"slipway": {"mode": "direct"}`
	for name, c := range map[string]struct{ before, after string }{
		"the layout of cdk init": {
			"{\n  \"app\": \"x\",\n  \"context\": {\n    \"z\": 1.0,\n    \"a\": \"<\\u00e9>\"\n  }\n}\n",
			"{\n  \"app\": \"x\",\n  \"context\": {\n    " + added + ",\n    \"z\": 1.0,\n    \"a\": \"<\\u00e9>\"\n  }\n}\n",
		},
		"tabs, CRLF and a byte-order mark": {
			"\ufeff{\r\n\t\"context\": {\r\n\t\t\"a\": 1\r\n\t}\r\n}", "\ufeff{\r\n\t\"context\": {\r\n\t\t" + added + ",\r\n\t\t\"a\": 1\r\n\t}\r\n}",
		},
		"line comments": {
			"{\"context\": { // flags\n  // about a\n  \"a\": 1,\n}}", "{\"context\": { // flags\n  " + added + ",\n  // about a\n  \"a\": 1,\n}}",
		},
		"a block comment":        {"{\"context\": { /* a\n b */\n \"a\": 1}}", "{\"context\": {\n " + added + ", /* a\n b */\n \"a\": 1}}"},
		"no context":             {`{"app": "x"}`, `{"context": {` + added + `}, "app": "x"}`},
		"an empty context":       {`{"context": {}}`, `{"context": {` + added + `}}`},
		"a null context":         {`{"context": null}`, `{"context": {` + added + `}}`},
		"two contexts":           {`{"context": {}, "context": {}}`, `{"context": {}, "context": {` + added + `}}`},
		"other settings":         {`{"context": {"slipway": {"stateBucket": "b"}}}`, `{"context": {"slipway": {"mode": "direct", "stateBucket": "b"}}}`},
		"an empty mode":          {`{"context": {"slipway": {"mode": ""}}}`, `{"context": {` + added + `}}`},
		"a list is refused":      {`{"context": []}`, `{"context": []}`},
		"UTF-16 is refused":      {"\xff\xfe{\x00}\x00", "\xff\xfe{\x00}\x00"},
		"broken JSON is refused": {`{"app"`, `{"app"`},
	} {
		path := filepath.Join(testfiles.Dir(t, map[string]string{settingsFile: c.before}), settingsFile)
		if err := saveMode(path, "direct"); (err != nil) != (c.after == c.before) {
			t.Errorf("%s: the error is %v", name, err)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != c.after {
			t.Errorf("%s: got %q, %v\nwant %q", name, got, err, c.after)
		}
	}
}
