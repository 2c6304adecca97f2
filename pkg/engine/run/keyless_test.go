package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// deniedKey is the Sealer of a diff whose role may not use the key.
type deniedKey struct{ secret.Sealer }

func (deniedKey) Open(context.Context, []byte, string) ([]byte, error) {
	return nil, secret.ErrKeyDenied
}
func (deniedKey) Digest(context.Context, string, []byte) (string, error) {
	return "", secret.ErrKeyDenied
}

func TestADiffWithoutTheKeyShowsTheReadersOfSealedAttributesAsPossibleChanges(t *testing.T) {
	part := object{"Fn::Select": []any{1, object{"Fn::Split": []any{":", att("C", "Pair")}}}}
	w := generatorWorld(t)
	w.succeeded(w.deploy(generated("1", object{"B": showing(part)})))
	w.engine.Vault = &secret.Vault{Objects: w.engine.Objects, Sealer: deniedKey{w.engine.Vault.Sealer}}

	h, views := planRecursively(w, generated("1", object{"B": showing(part), "New": showing(part)}), nil, func(r *request.Request) { r.ReadOnly = true })
	var changes []string
	for _, c := range views["App"].Changes {
		change := string(c.Action) + " " + c.LogicalID
		if c.Speculative {
			change += " perhaps"
		}
		changes = append(changes, change)
	}
	slices.Sort(changes)
	same(w, "the changes", []string{"create New", "update A perhaps", "update B perhaps"}, changes)
	namesBoth := func(d diag.Diagnostic) bool {
		return d.Code == codes.NotChecked && strings.HasSuffix(d.Summary, "A.DisplayName, B.DisplayName")
	}
	if len(h.Diagnostics) != 1 || !namesBoth(h.Diagnostics[0]) {
		t.Errorf("the diagnostics are %v, want one warning that names both properties", h.Diagnostics)
	}
}
