//go:build unix

package synth

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

func TestCommentsOfTheContextFileStayWhenValuesAreSaved(t *testing.T) {
	const asks = `
case "$CDK_CONTEXT_JSON" in
*'"zone/a~b"'*) MISSING='[]' ;;
*) MISSING='[{"key": "zone/a~b", "provider": "zones", "props": {}}, {"key": "old", "provider": "zones", "props": {}}]' ;;
esac
` + assemblyScript
	for _, c := range []struct{ name, before, after string }{
		{"comments", `// Looked up by hand, see the wiki.
{
    "size": 1.50, // in GB
    /* until March */ "old": "x",
    "last": [1,2] // the end
}
`, `// Looked up by hand, see the wiki.
{
    "size": 1.50, // in GB
    /* until March */ "old": {
    "a": "<1>"
  },
    "last": [1,2], // the end
  "zone/a~b": {
    "a": "<1>"
  }
}
`},
		{"a comma after the last item", "{\"size\": 1,}\n", `{"size": 1,
  "old": {
    "a": "<1>"
  },
  "zone/a~b": {
    "a": "<1>"
  }
}
`},
		{"comments only", "{\n  // nothing yet\n}\n", `{
  "old": {
    "a": "<1>"
  },
  "zone/a~b": {
    "a": "<1>"
  }
  // nothing yet
}
`},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, opts := project(t, asks, map[string]string{"cdk.context.json": c.before})
			var r lookup.Registry
			r.Register("zones", lookup.Func(func(context.Context, lookup.Query) (any, error) { return map[string]any{"a": "<1>"}, nil }))
			opts.Lookup = &r
			if _, err := Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(strings.TrimSpace(c.after), read(t, dir, "cdk.context.json")); d != "" {
				t.Error(d)
			}
			if _, err := Run(t.Context(), opts); err != nil {
				t.Errorf("it can't be read again: %v", err)
			}
		})
	}
}

func TestWhatIsChangedWhileTheAppRunsStaysInTheContextFile(t *testing.T) {
	const edits = `
[ "$CDK_CONTEXT_JSON" = "${CDK_CONTEXT_JSON#*zone}" ] && MISSING='[{"key": "zone", "provider": "zones", "props": {}}]' && echo '{"mine": 1}' > shared.json
` + assemblyScript
	dir, opts := project(t, edits, map[string]string{"shared.json": "{}"})
	if err := errors.Join(os.Chmod(filepath.Join(dir, "shared.json"), 0o600), os.Symlink("shared.json", filepath.Join(dir, "cdk.context.json"))); err != nil {
		t.Fatal(err)
	}
	var r lookup.Registry
	r.Register("zones", lookup.Func(func(context.Context, lookup.Query) (any, error) { return "a", nil }))
	opts.Lookup = &r
	if _, err := Run(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	if got := read(t, dir, "shared.json"); got != "{\n  \"mine\": 1,\n  \"zone\": \"a\"\n}" {
		t.Errorf("the file behind the link is %s", got)
	}
	if info, err := os.Stat(filepath.Join(dir, "shared.json")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v, want a file with mode 0600", info, err)
	}
}

func TestCommandOfTheProjectFile(t *testing.T) {
	for _, c := range []struct{ name, file, ran, out string }{
		{"a list of words", `{"app": ["sh", "app.sh"]}`, "app", "cdk.out"},
		{"a build before it", `{"app": "sh app.sh", "build": "echo build > ran"}`, "build\napp", "cdk.out"},
		{"another directory", "\ufeff{\"app\": \"sh app.sh\", // ours\n \"output\": \"dist/assembly\",}", "app", "dist/assembly"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, opts := project(t, "echo app >> ran\n"+assemblyScript, map[string]string{"cdk.json": c.file})
			opts.App = ""
			asm, err := Run(t.Context(), opts)
			if err != nil {
				t.Fatal(err)
			}
			if asm.Dir != filepath.Join(dir, filepath.FromSlash(c.out)) || read(t, dir, "ran") != c.ran {
				t.Errorf("%s ran, and the assembly is in %s", read(t, dir, "ran"), asm.Dir)
			}
		})
	}
	_, opts := project(t, assemblyScript, map[string]string{"cdk.json": `{"build": "echo oops; exit 3"}`})
	_, err := Run(t.Context(), opts)
	wantError(t, err, "the build failed: exit status 3", "oops")
}

func TestAPipeInPlaceOfATemplateIsRefusedAtOnce(t *testing.T) {
	_, opts := project(t, assemblyScript+`rm "$CDK_OUTDIR/A.template.json"; mkfifo "$CDK_OUTDIR/A.template.json"`, nil)
	_, err := Run(t.Context(), opts)
	wantError(t, err, "A.template.json", "it is a named pipe and not a regular file")

	dir, opts := project(t, assemblyScript, nil)
	if err := syscall.Mkfifo(filepath.Join(dir, "cdk.json"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = Run(t.Context(), opts)
	wantError(t, err, "cdk.json", "it is a named pipe and not a regular file")
}
