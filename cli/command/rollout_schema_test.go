package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
)

// The schema validates the decoded content of a file, regardless of the encoding in which an editor saved the file.
func TestAFlowIsCheckedInEveryEncoding(t *testing.T) {
	example, err := os.ReadFile("../../examples/rollout/flow.yaml")
	if err != nil {
		t.Fatal(err)
	}
	flows := map[string]string{
		"example.yaml":  string(example),
		"anchors.yaml":  "x-wait: &wait\n  type: com.gitlab.cd.steps.wait\n  seconds: 5\nsteps:\n  - {<<: *wait, seconds: 1}\n  - *wait\n",
		"comments.json": "{\n// For the editor.\n\"$schema\": \"flow.schema.json\",\n\"steps\": [{\"type\": \"com.gitlab.cd.steps.wait\", \"seconds\": 5,}],\n}\n",
	}
	for encoding, encode := range map[string]func(string) string{
		"UTF-8": func(s string) string { return s },
		"BOM":   func(s string) string { return "\ufeff" + s },
		"CRLF":  func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"UTF-16": func(s string) string {
			var b []byte
			for _, unit := range utf16.Encode([]rune("\ufeff" + s)) {
				b = append(b, byte(unit), byte(unit>>8))
			}
			return string(b)
		},
	} {
		for name, flow := range flows {
			for seconds, want := range map[string]int{": 5": 0, ": -5": 1} {
				path := filepath.Join(t.TempDir(), name)
				if err := os.WriteFile(path, []byte(encode(strings.Replace(flow, ": 5", seconds, 1))), 0o600); err != nil {
					t.Fatal(err)
				}
				o, err := (&flowFlags{}).order(t.Context(), path)
				if err != nil {
					t.Fatalf("%s in %s: %v", name, encoding, err)
				}
				if problems := flowcheck.Problems(o); len(problems) != want {
					t.Errorf("%s in %s with seconds%s has the problems %+v", name, encoding, seconds, problems)
				}
			}
		}
	}
}
