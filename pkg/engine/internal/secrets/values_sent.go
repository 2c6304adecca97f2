package secrets

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// wasSent implements provider.Request.WasSent.
func (r *references) wasSent(ctx context.Context, at []string, text string) (sent, certain bool) {
	key := jsonvalue.Path(at).Key()
	if r.input.Stored[key] == workingstate.UnknownDigest || r.input.Attempted != nil {
		// A failed update may have sent a second value, of which there is no record.
		sealed, _ := jsonvalue.ScalarText(r.sealed[key].Value)
		return sealed == text, false
	}

	// After an error, the verdict is notComparable.
	if verdict, _ := r.compareWithSent(ctx, at, text); verdict == sameAsSent || verdict == differsFromSent {
		return verdict == sameAsSent, true
	}

	sent = slices.ContainsFunc(r.parameters, func(name string) bool { return r.wasParameter(ctx, at, name, text) })
	return sent, sent
}

// wasParameter reports whether the digest of a place is that of a Ref to a NoEcho parameter with the value text.
func (r *references) wasParameter(ctx context.Context, at jsonvalue.Path, name, text string) bool {
	was, id := workingstate.DigestOf(r.input.Operation.LogicalID, r.input.Stored[at.Key()])
	if was == "" || r.vault.Vault == nil {
		return false
	}

	stack := r.input.State().StackRef
	digest, err := r.vault.digest(ctx, stack, "parameter."+name, text)
	if err != nil {
		return false
	}

	places := Places{Vault: r.vault, Stack: request.Stack{StackRef: stack}, NoEcho: NoEcho{Digests: map[string]string{name: digest}}}
	digest, err = places.Digest(ctx, id, intrinsic.Mark{Path: at, Secrets: []string{name}, Origin: map[string]any{"Ref": name}})
	return err == nil && digest == was
}
