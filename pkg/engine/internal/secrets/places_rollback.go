package secrets

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// RestoreForRollback fills in the secrets of a rollback operation, whose properties come from the state and so have "***". It is for
// the places that Vault.RestoreValues has left, and uses the values that the forward operation was sent. If the run has changed such a secret,
// it can't be restored, unless AWS keeps it as a version.
// old has the sidecar's digests from before the run.
func RestoreForRollback(in *runstore.OperationInput, forward runstore.OperationInput, old map[string]string, succeeded bool) error {
	before := digestsBefore(in, forward, old)
	for _, text := range slices.Sorted(maps.Keys(before)) {
		path := secret.ParsePath(text)
		value, there := jsonvalue.At(in.Properties, path)
		if !there || isHidden(value) {
			continue
		}
		sent, ok := jsonvalue.At(forward.Properties, path)
		isSame := ok && forward.Secrets != nil && forward.Secrets.Masked[text] == before[text]
		if text == resourcetype.LiteralSecret && !isSame && in.RestoresByVersion() {
			in.Secrets = cmp.Or(in.Secrets, &runstore.OperationSecrets{Masked: map[string]string{}})
			in.Secrets.Masked[text] = before[text]
			continue
		}
		if !ok || forward.Secrets == nil {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "secret_missing", LogicalID: in.Operation.LogicalID, Path: "Properties." + strings.Join(path, "."),
				Summary: "it can't be restored: the value of its NoEcho parameter is not known any more",
				Next:    "Deploy again with the value.",
			}}
		}
		if in.Secrets == nil {
			in.Secrets = &runstore.OperationSecrets{EntryID: forward.Secrets.EntryID, Masked: map[string]string{}}
		}
		in.Properties = jsonvalue.ReplaceIn(in.Properties, path, sent)
		digest := forward.Secrets.Masked[text]
		switch {
		case in.Nested() && digest != before[text]:
			digest = before[text] // A nested stack restores its own values.
		case succeeded || digest == before[text]:
			in.Secrets.Same = append(in.Secrets.Same, path)
		default:
			digest = workingstate.UnknownDigest // the rollback starts from what was attempted, so it may not send the value
		}
		in.Secrets.Masked[text] = digest
	}
	return nil
}

// NoteUnrestored adds to in.Unrestored the places that the forward operation has changed, and that nothing has given their earlier values.
// old has the digests that the resource had before the run.
func NoteUnrestored(in *runstore.OperationInput, forward runstore.OperationInput, old plan.Secrets) {
	if in.Secrets == nil || forward.Secrets == nil || in.Nested() {
		return
	}

	for _, key := range slices.Sorted(maps.Keys(in.Secrets.Masked)) {
		path := secret.ParsePath(key)
		value, _ := jsonvalue.At(in.Properties, path)
		isRestored := isHidden(value) || (key == resourcetype.LiteralSecret && in.RestoresByVersion())
		isKept := slices.ContainsFunc(forward.Secrets.Same, func(p jsonvalue.Path) bool { return p.Key() == key })
		hasSameDigest := old[key] != "" && forward.Secrets.Masked[key] == old[key]
		if !isRestored && !isKept && !hasSameDigest {
			in.Unrestored = in.Unrestored.And(UnknownEarlierValue(path[0]))
		}
	}
}

// UnknownEarlierValue describes a top-level property that may keep the secret of the deploy that is rolled back.
func UnknownEarlierValue(property string) *provider.NotInForce {
	return &provider.NotInForce{
		Properties: []string{property},
		Reason:     "its earlier secret is unknown, so it may keep that of the failed deploy",
		Next:       "Deploy the previous version of the app, and pass the earlier values of its NoEcho parameters.",
	}
}

// isHidden reports whether a value has a secret that is not in the vault yet.
func isHidden(value any) bool {
	return jsonvalue.Any(value, func(leaf any) bool {
		_, hidden := leaf.(secret.Hidden)
		return hidden
	})
}

// digestsBefore returns the digests that the secrets of a rollback operation had before the run, by path. The sidecar has none after
// another tool has written the state or a replacement was rolled back. Such a secret is found by its "***", which must never be sent.
func digestsBefore(in *runstore.OperationInput, forward runstore.OperationInput, old map[string]string) map[string]string {
	digests := map[string]string{}
	for key, digest := range old {
		if path, mine := strings.CutPrefix(key, in.Operation.LogicalID+"."); mine {
			digests[path] = digest
		}
	}
	if in.Nested() || forward.Properties == nil {
		return digests
	}
	places := cmp.Or(forward.Secrets, &runstore.OperationSecrets{}).Masked
	jsonvalue.Walk(in.Properties, nil, func(path []string, leaf any) {
		if sent, _ := jsonvalue.At(forward.Properties, path); leaf != secret.Mask || sent == secret.Mask {
			return
		}
		if _, known := placeOf(path, digests); !known {
			place, _ := placeOf(path, places)
			digests[place] = workingstate.UnknownDigest
		}
	})
	return digests
}

// placeOf returns the key of the place that contains a path, or that of the path itself if there is none.
func placeOf(path jsonvalue.Path, places map[string]string) (key string, found bool) {
	for n := 0; n < len(path) && !found; n++ {
		key = path[:n+1].Key()
		_, found = places[key]
	}
	return key, found
}
