package command

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

var envValues = map[string]envFidelity{
	"": readEverywhere, "https://a.example/b,c=d": readEverywhere, "a b # c": readEverywhere, " padded ": readEverywhere, "~/*?[a];&|": readEverywhere, "größe": readEverywhere,
	`{"a": "b"}`: readEverywhere, "it's": readEverywhere, "`id`": readEverywhere, `C:\new`: readEverywhere, "two\nA=lines": readEverywhere, "it's\n\tlong": readEverywhere,
	"a:~": readEverywhere, "a~[0]{b,c}^?!*€": readEverywhere, "a?b&c": readEverywhere, "a#b": readEverywhere,
	"$HOME $(id)": readOnlyByShell, "${HOME}": readOnlyByShell, `\\server`: readOnlyByShell, `end\`: readOnlyByShell, `it's "$HOME"`: readOnlyByShell,
	"\x1b[2J": readNowhere, "a\rb": readNowhere, "a\x00": readNowhere, "it's \"\nA=b": readNowhere,
}

// The programs themselves judge what they read.
func TestValuesAreReadBackUnchanged(t *testing.T) {
	const dump = "console.log(JSON.stringify(process.env))"
	readers := map[envFidelity][]string{readEverywhere: {"node", "--env-file=vars", "-e", dump}}
	if runtime.GOOS != "windows" {
		readers[readOnlyByShell] = []string{"sh", "-c", "set -a; . ./vars; node -e '" + dump + "'"}
	}
	for least, command := range readers {
		var file strings.Builder
		want := map[string]string{}
		for value, expected := range envValues {
			quoted, fidelity := quoteForEnv(value)
			if fidelity != expected {
				t.Errorf("%q has the fidelity %d, want %d", value, fidelity, expected)
			}
			if fidelity <= least {
				key := fmt.Sprint("VALUE_", len(want))
				want[key] = value
				file.WriteString(key + "=" + quoted + "\n")
			}
		}
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir = t.TempDir()
		if err := os.WriteFile(filepath.Join(cmd.Dir, "vars"), []byte(file.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := cmd.Output()
		var got map[string]string
		if err == nil {
			err = json.Unmarshal(out, &got)
		}
		if err != nil {
			t.Fatalf("%s: %v", command[0], err)
		}
		for key, value := range want {
			if got[key] != value {
				t.Errorf("%s has read %q, want %q", command[0], got[key], value)
			}
		}
	}
}

// Docker's --env-file keeps quotes.
func TestOnlyWhatNeedsQuotesHasThem(t *testing.T) {
	for _, value := range []string{"https://example.com/login?client=1", "arn:aws:secretsmanager:eu-west-1:1:secret:rds!db-1", "logs/*", "größe", "/{id}/~a"} {
		if quoted, _ := quoteForEnv(value); quoted != value {
			t.Errorf("%s is written as %s", value, quoted)
		}
	}
}
