package secrets

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// RestoreForRollback fills in the secrets of a rollback operation, whose properties come from the state and so have "***". It uses the
// values that the forward operation was sent. If the run has changed a secret, the earlier value is not stored anywhere and can't be
// restored. old has the sidecar's digests from before the run.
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
		} else {
			digest = workingstate.UnknownDigest // the rollback starts from what was attempted, so it may not send the value
		}
		in.Secrets.Masked[text] = digest
	}
	return nil
}
