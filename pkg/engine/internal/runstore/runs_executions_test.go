package runstore

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestARunOwnsItsSuccessorsAndNoOtherExecution(t *testing.T) {
	vault := &secret.Vault{Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "key")}}
	const id = "20261129T213124236Z-9d519276"
	for _, l := range []Runs{{}, {Shared: true, Vault: vault}} {
		for _, stack := range []string{"App", strings.Repeat("Stack~", 30)} {
			h := l.WithExecutionName(runlog.Header{RunID: id, Root: id, Command: runlog.CommandDeploy, Kind: runlog.KindStack, Decision: 12, Stack: addrs.StackRef{Name: stack}})
			successor := func(n int) string {
				name, err := l.Successor(t.Context(), h, n)
				if err != nil {
					t.Fatal(err)
				}
				return name
			}
			for name, want := range map[string]bool{
				successor(0): true, successor(1): true, successor(13): true, successor(14): false,
				"Other-3-deploy-" + id: false, successor(0) + "-more": false, successor(3)[1:]: false,
				strings.Replace(successor(3), "-deploy-", "-destroy-", 1): false,
				ExecutionName(h, "", 0):                                   !l.Shared, ExecutionName(h, "", 3): !l.Shared,
			} {
				if got, err := l.Owns(t.Context(), h, name); got != want || err != nil {
					t.Errorf("with secret names %t, the run owns %s: %t, %v", l.Shared, name, got, err)
				}
			}
		}
	}
}
