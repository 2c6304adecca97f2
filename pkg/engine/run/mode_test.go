package run

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestAnEngineThatIsFilledInByHandHasAMode(t *testing.T) {
	wake := func(context.Context, string) error { return nil }
	admission := struct{ Admission }{}
	for name, c := range map[string]struct {
		engine *Engine
		want   scheduler.Mode
	}{
		"an instant sandbox":            {&Engine{Vault: &secret.Vault{}}, scheduler.Mode{}},
		"one process":                   {&Engine{Together: true}, scheduler.Mode{Together: true}},
		"task tokens override Together": {&Engine{Together: true, Wake: wake}, scheduler.Mode{Distributed: true}},
		"admission without a key":       {&Engine{Admission: admission}, scheduler.Mode{Admits: true}},
		"a control plane": {
			&Engine{Wake: wake, Admission: admission, Vault: &secret.Vault{}},
			scheduler.Mode{Distributed: true, Admits: true, SecretNames: true},
		},
	} {
		if got := c.engine.mode(); got != c.want {
			t.Errorf("%s: the mode is %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOnlyOneFileInfersTheMode(t *testing.T) {
	inference := regexp.MustCompile(`\.(Wake|Admission) [!=]= nil|\be\.Together\b`)
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || path == "mode.go" || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if found := inference.Find(source); found != nil {
			t.Errorf("%s infers the mode with %q, and should read Engine.mode", path, found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
