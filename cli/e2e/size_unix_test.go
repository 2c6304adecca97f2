//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
)

// replaced replaces the project's template file with whatever the callback creates at that path.
func (p project) replaced(put func(path string) error) {
	p.Helper()
	path := filepath.Join(p.Dir, "app", "line.template.json")
	if err := os.Remove(path); err != nil {
		p.Fatal(err)
	}
	if err := put(path); err != nil {
		p.Fatal(err)
	}
}

func TestAnInvalidTemplateFileIsRejectedUnread(t *testing.T) {
	t.Parallel()
	for want, put := range map[string]func(string) error{
		"it is a named pipe and not a regular file": func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"it has 100,000,000 bytes, and the limit is 16,777,216": func(path string) error {
			f, err := os.Create(path)
			if err != nil {
				return err
			}
			defer f.Close()
			return f.Truncate(100_000_000)
		},
	} {
		p := newProject(t)
		p.replaced(put)
		x := p.Begin("diff", "line", "--app", "app")
		x.End(command.ExitFailed)
		if !strings.Contains(x.Stderr(), want) {
			t.Errorf("it does not say %q: %s", want, x.Stderr())
		}
	}
}

func TestALargeTemplateIsPlanned(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.replaced(func(path string) error {
		var b strings.Builder
		b.WriteString(`{"Metadata": ` + strings.Repeat(`{"a":`, 500) + "1" + strings.Repeat("}", 500) + `, "Resources": {`)
		for i := range 10_000 {
			fmt.Fprintf(&b, `%s"R%d": {"Type": "AWS::SNS::Topic", "Metadata": {"Text": "%01000d"}}`, strings.Repeat(",", min(i, 1)), i, i)
		}
		b.WriteString("}}")
		return os.WriteFile(path, []byte(b.String()), 0o600)
	})
	var doc views.DiffDocument
	p.Slipway(&doc, "diff", "line", "--app", "app")
	if len(doc.Stacks) != 1 || len(doc.Stacks[0].Changes) != 10_000 {
		t.Errorf("%d stacks", len(doc.Stacks))
	}
}

func TestATerminationEndsACommandThatWaitsForInput(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	values := filepath.Join(p.Dir, "values")
	if err := syscall.Mkfifo(values, 0o600); err != nil {
		t.Fatal(err)
	}
	x := p.Begin("diff", "line", "--app", "app", "--parameters-file", values)
	pipe, err := os.OpenFile(values, os.O_WRONLY, 0) // blocks until the command opens the pipe for reading
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	if err := x.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	x.End(command.ExitInterrupted)
}
