package stackgroup

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// maxSiblings is the maximum length of App.Siblings. Every stack of an app stores its own list of the app's other stacks. Without a limit,
// the total size would grow with the square of the number of stacks.
const maxSiblings = 32

// App describes the CDK app that deployed a stack. It is stored in the stack's sidecar, the metadata file next to the state.
type App struct {
	// Context is the digest of the CDK context values given on the command line.
	Context string `json:"context"`
	// Siblings are stacks that were synthesized together with this one.
	Siblings []addrs.StackRef `json:"siblings,omitempty"`
	// Left lists the stacks that were removed from the app but are still deployed.
	Left []addrs.StackRef `json:"left,omitempty"`
}

// ContextDigest returns a digest of the CDK context values given on a command line. The digest is never empty, even if there are no
// values.
func ContextDigest(values map[string]any) string {
	body, _ := json.Marshal(collections.Merge(values)) // This can't fail, because the values are strings or decoded JSON.
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:8])
}

// Compare orders stacks by name, account and region.
func Compare(a, b addrs.StackRef) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Account, b.Account), cmp.Compare(a.Region, b.Region))
}

// Siblings returns the other stacks of an app that the stack self should list in App.Siblings. They are the stacks that follow self in the
// sorted list, wrapping around at the end, up to maxSiblings of them.
func Siblings(sorted []addrs.StackRef, self addrs.StackRef) []addrs.StackRef {
	at, _ := slices.BinarySearchFunc(sorted, self, Compare)
	var siblings []addrs.StackRef
	for i := 1; i < len(sorted) && i <= maxSiblings; i++ {
		siblings = append(siblings, sorted[(at+i)%len(sorted)])
	}
	return siblings
}

// Names returns the set of the stacks' names. Only names are compared to decide whether a stack has left an app, because a stack's account
// and region often depend on the caller's credentials.
func Names(stacks []addrs.StackRef) map[string]bool {
	return collections.Set(collections.Map(stacks, func(s addrs.StackRef) string { return s.Name }))
}

// Unrelated reports whether the app is known to contain none of the given stacks. It returns false if the receiver is nil, or if the
// Siblings list may have been truncated.
func (a *App) Unrelated(names map[string]bool) bool {
	return a != nil && len(a.Siblings) < maxSiblings && !slices.ContainsFunc(a.Siblings, func(s addrs.StackRef) bool { return names[s.Name] })
}

// TakenFrom reports whether a stack has moved from an earlier CDK app to the app a, which deployed it last. names is the set of the earlier
// app's stacks. The stack has moved if it once shared an app with one of those stacks, and a contains none of them.
func (a *App) TakenFrom(names map[string]bool) bool {
	return a.Unrelated(names) && slices.ContainsFunc(a.Left, func(s addrs.StackRef) bool { return names[s.Name] })
}

// Supersedes reports whether a differs enough from the stored app to be worth a write of its own. Only other stacks under the same context
// count, because the context may differ in every deploy. Both may be nil.
func (a *App) Supersedes(stored *App) bool {
	if a == nil {
		return false
	}
	was := cmp.Or(stored, &App{Context: a.Context})
	return was.Context == a.Context && !(slices.Equal(was.Siblings, a.Siblings) && slices.Equal(was.Left, a.Left))
}

// AppOf returns the description of the CDK app that is stored in a stack's metadata file, or nil if there is none.
func AppOf(sidecar *state.Sidecar) *App {
	if sidecar == nil {
		return nil
	}
	return state.Field[*App](sidecar.Extensions.App).Get()
}

// Store writes the description of the CDK app to a stack's metadata file (its sidecar).
func (a *App) Store(sidecar *state.Sidecar) error {
	if a == nil {
		sidecar.Extensions.App = ""
		return nil
	}

	text, err := format.Marshal(a)
	sidecar.Extensions.App = state.Opaque(text)
	return err
}
