// Package stackgroup describes groups and previews. A group is a named set of stacks that are deployed together. A preview is a group that
// expires. When a preview is destroyed, the resources that it created are deleted even if they are protected, for example by a deletion
// policy.
//
// A stack's sidecar is the source of truth for the stack's group (member.go). The index is used only to find the stacks of a group and to
// store the group's expiry (index.go). A run adds its stack to the index before the first operation, and removes the stack only after the
// last operation. It holds the stack's lock both times. After a crash the index may therefore list too many stacks, but never too few.
//
// app.go defines the information that a sidecar records about the stack's app, whether or not the stack is in a group. data.go finds the
// stateful resources of a stack that has left its app.
package stackgroup

import (
	"slices"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ContextKey is the CDK context key that tells the app the name of the preview (a temporary group of stacks) that is being deployed.
const ContextKey = "slipway:preview"

// SaltKey is the CDK's context key whose value becomes part of the hash of each asset that has no custom assetHash.
const SaltKey = "@aws-cdk/core:assetHashSalt"

// MaxLife is the longest time from the deploy of a preview to its expiry.
const MaxLife = 365 * 24 * time.Hour

// Spec holds the group settings of a deploy or destroy request.
type Spec struct {
	// Name is the name of the group of stacks. It may be empty only if the Change field is true. An empty name removes the stacks from
	// their current groups.
	Name string `json:"name,omitempty"`
	// Preview is true if the group is temporary. Such a group expires, and is then destroyed with everything that it created.
	Preview bool `json:"preview,omitempty"`
	// Seconds is the time from this deploy until the group expires. It applies only to a preview (a temporary group of stacks).
	Seconds int64 `json:"seconds,omitempty"`
	// Prune tells a deploy to destroy any stack that is in the group but no longer in the app.
	Prune bool `json:"prune,omitempty"`
	// PruneLater makes the deploy only plan and check its prunes.
	PruneLater bool `json:"pruneLater,omitempty"`
	// Change lets a deploy move stacks out of the group that they currently belong to.
	Change bool `json:"change,omitempty"`
	// IfExpired makes a destroy fail unless the group is a preview (a temporary group of stacks) that has expired.
	IfExpired bool `json:"ifExpired,omitempty"`
}

// Life returns how long a temporary group of stacks (a preview) exists after this deploy.
func (s Spec) Life() time.Duration { return time.Duration(s.Seconds) * time.Second }

// A CDK app puts the name of a preview (a temporary group of stacks) into stack names and bucket names. The name may therefore contain only
// characters that are valid in both.
var (
	previewName = lazy.Regexp(`^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$`)
	groupName   = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
)

// Check validates the group settings of a request for the given command. If they are not valid, the error is a diag.Diagnostics.
func (s Spec) Check(command runlog.Command) error {
	invalid := func(summary, next string) error {
		return diag.Diagnostics{{Severity: diag.Error, Code: "invalid_group", Summary: summary, Next: next}}
	}
	deploys := command == runlog.CommandDeploy
	name := strconv.Quote(texts.Clip(s.Name, 130))
	switch {
	case s == Spec{}, deploys && s == Spec{Change: true}:
		return nil
	case !deploys && command != runlog.CommandDestroy, deploys && s.IfExpired, !deploys && (s.Prune || s.Change || s.Seconds != 0):
		return invalid("the options of the group don't apply to "+string(command), "Leave them out.")
	case s.Preview && !previewName().MatchString(s.Name):
		return invalid(name+" is not a valid name for a preview", "Use up to 40 lower-case letters, digits and inner hyphens, such as pr-12.")
	case !s.Preview && (s.Seconds != 0 || s.IfExpired):
		return invalid("only a preview can expire", "Name one with --preview, or leave out --expires.")
	case s.Name == "" && s.Prune:
		return invalid("only the stacks of a group can be pruned", "Name the group with --group, or with context.slipway.group in cdk.json.")
	case !groupName().MatchString(s.Name):
		return invalid(name+" is not a valid name for a group", "Use up to 128 letters, digits, hyphens, dots and underscores, starting with a letter or digit.")
	case s.Preview && s.Change:
		return invalid("a stack can't be moved into a preview", "Leave out --change-group.")
	case s.Preview && deploys && (s.Seconds < 1 || s.Seconds > int64(MaxLife.Seconds())):
		return invalid("a preview must expire after 1s to 365d", "Pass a duration such as --expires 3d.")
	}
	return nil
}

// Title returns "group NAME" or "preview NAME".
func Title(name string, preview bool) string {
	if preview {
		return "preview " + name
	}
	return "group " + name
}

// Limit is the maximum number of previews (temporary groups of stacks) that a rule in the control plane's admission policy allows. A
// preview counts toward Max if one of its stacks matches the patterns in Stacks and Accounts.
type Limit struct {
	Stacks   []string `json:"stacks"`
	Accounts []string `json:"accounts"`
	Max      int      `json:"max"`
}

func (l Limit) counts(g Group) bool {
	return g.Preview && slices.ContainsFunc(g.Stacks, func(e Entry) bool {
		return texts.MatchesAny(l.Stacks, e.Name) && texts.MatchesAny(l.Accounts, e.Account)
	})
}

// Part holds the app and group information for one stack in a request.
type Part struct {
	// Pruned is true if the stack was removed from the app, or is empty, and this deploy destroys it.
	Pruned bool `json:"pruned,omitempty"`
	// Emptied is true if the app still has the stack, but without resources.
	Emptied bool `json:"emptied,omitempty"`
	// DependsOn lists the stacks that this stack depends on in the CDK app, including those that are not selected for this deploy.
	DependsOn []string `json:"dependsOn,omitempty"`
	// App describes the CDK app that contains the stack. It is set during planning, and is saved with the stack when the stack is deployed.
	App *App `json:"app,omitempty"`
	// Limit is the maximum number of previews (temporary groups of stacks) that the control plane's policy allows. The control plane sets
	// it when it accepts the deploy of a preview.
	Limit *Limit `json:"limit,omitempty"`
}

// Status describes a preview in the output of `slipway gc`.
type Status struct {
	Name    string    `json:"name"`
	Expires time.Time `json:"expires"`
	// State is "active" or "expired". After `slipway gc --delete` has tried to destroy the expired stacks, it is "destroyed" or "failed".
	State  string   `json:"state"`
	Stacks []string `json:"stacks"`
}

// NothingInCommon is the refusal of a prune that looks like the deploy of another app, or of another variant.
func NothingInCommon(group string, ref addrs.StackRef, data Data) diag.Diagnostic {
	stack := ref.Name
	return diag.Diagnostic{
		Severity: diag.Error, Code: "prune_refused",
		Summary: "stack " + stack + " of group " + group + " was deployed without any stack of this app, so it is not pruned",
		Detail:  "it may belong to another app or variant, which needs a group of its own",
	}.WithNext(data.Sentence(), " If you have renamed it, keep its resources with ",
		diag.Slipway("refactor").Flags("--write").Option("--additional-stack-name", stack), ". ",
		"If you need nothing that is left in it, run ", diag.Slipway("destroy").On(ref).Flags("--from-state"), ".")
}
