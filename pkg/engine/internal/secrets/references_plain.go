package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Plain resolves the dynamic references in properties that name SSM parameters which are not secret.
func (vault Vault) Plain(ctx context.Context, root string, role *acting.Role, in secret.Where, properties map[string]any) []state.Resolved {
	if !secret.HasReference(properties) {
		return nil
	}
	return PlainReferences(ctx, vault.resolver(root, role), in, properties)
}

// Sent is Plain for the properties that an operation has sent.
func (vault Vault) Sent(ctx context.Context, input runstore.OperationInput, properties map[string]any) []state.Resolved {
	found := vault.Plain(ctx, input.Root, input.Role, secret.Where{Account: input.Account, Region: input.Region}, restore.WithPins(properties, input.Pinned))
	EachText(properties, nil, func(at jsonvalue.Path, text string) {
		if value, pinned := input.Pinned[text]; pinned {
			found = append(found, state.Resolved{Path: slices.Clone(at), Text: text, Value: value})
		}
	})
	return found
}

// PlainReferences is Vault.Plain with a given resolver.
func PlainReferences(ctx context.Context, resolver *secret.Resolver, in secret.Where, properties map[string]any) []state.Resolved {
	return PlainReferencesWith(properties, func(_ jsonvalue.Path, ref intrinsic.DynamicReference) (string, bool) {
		resolved, err := resolver.Resolve(ctx, in, ref.Text)
		text, _ := resolved.Value.(string)
		return text, err == nil && len(resolved.Secrets) == 0
	})
}

// PlainReferencesWith is Vault.Plain with a function that looks up the values. Other references stay unresolved. The list is cut off at the
// size limit of a single value, because properties that large are rejected when they are sent.
func PlainReferencesWith(properties map[string]any, value func(jsonvalue.Path, intrinsic.DynamicReference) (string, bool)) (found []state.Resolved) {
	var size budget.Size
	EachText(properties, nil, func(at jsonvalue.Path, text string) {
		if !size.Fits() || !strings.Contains(text, "{{resolve:ssm:") {
			return
		}
		refs, _ := intrinsic.DynamicReferences(text, "") // malformed references are rejected when they are sent
		var pairs []string
		for _, ref := range refs {
			if ref.Service != "ssm" {
				continue
			}
			if v, plain := value(at, ref); plain {
				size.Bytes += len(v)
				if !size.Fits() {
					return
				}
				pairs = append(pairs, ref.Text, v)
			}
		}
		if len(pairs) > 0 {
			found = append(found, state.Resolved{Path: slices.Clone(at), Text: text, Value: strings.NewReplacer(pairs...).Replace(text)})
		}
	})
	return found
}

// EachText visits the strings in a value, with keys in sorted order. The path is only valid during the call of visit.
func EachText(v any, at jsonvalue.Path, visit func(jsonvalue.Path, string)) {
	jsonvalue.Walk(v, at, func(path []string, leaf any) {
		if text, ok := leaf.(string); ok {
			visit(path, text)
		}
	})
}
