package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestTheSandboxStaysInADirectoryWhoseNameHasCharactersOfAURL(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	parent := t.TempDir()
	p.Begin("deploy", "--yes", "--app", "app", "--local-dir", filepath.Join(parent, "C# 100%41")).End(command.ExitDone)
	if entries, err := os.ReadDir(parent); err != nil || len(entries) != 1 {
		t.Errorf("the parent directory has %v, want only the sandbox's directory: %v", entries, err)
	}
}
