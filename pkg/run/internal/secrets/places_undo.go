package secrets

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// RestoreForRollback gives an operation that undoes another one the secrets that its old properties hold as "***": those that
// the undone operation was sent. An earlier value, where the run has changed it, is not known to anybody.
func RestoreForRollback(in *runstore.OperationInput, forward runstore.OperationInput, old map[string]string, succeeded bool) error {
	prefix := in.Operation.LogicalID + "."
	for _, key := range slices.Sorted(maps.Keys(old)) {
		text, mine := strings.CutPrefix(key, prefix)
		path := secret.ParsePath(text)
		if _, there := secret.At(in.Properties, path); !mine || !there {
			continue
		}
		sent, ok := secret.At(forward.Properties, path)
		if !ok || forward.Secrets == nil {
			return diag.Diagnostics{{
				Severity: diag.Error, LogicalID: in.Operation.LogicalID, Path: "Properties." + strings.Join(path, "."),
				Summary: "it can't be restored: the value of its NoEcho parameter is not known any more",
				Next:    "Deploy again with the value.",
			}}
		}
		if in.Secrets == nil {
			in.Secrets = &runstore.OperationSecrets{Handle: forward.Secrets.Handle, Masked: map[string]string{}}
		}
		in.Properties = secret.ReplaceIn(in.Properties, path, sent)
		digest := forward.Secrets.Masked[text]
		if succeeded || digest == old[key] {
			in.Secrets.Same = append(in.Secrets.Same, path)
		}
		in.Secrets.Masked[text] = digest
	}
	return nil
}
