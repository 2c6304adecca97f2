package revert

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

func refusal(code, summary, detail string, next ...any) diag.Diagnostics {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Summary: summary, Detail: detail}}.WithNext(next...)
}

func command(stacks ...*History) diag.Command {
	if environment := stacks[0].InRollout; environment != "" {
		return diag.Slipway("rollout revert", environment)
	}
	return diag.Slipway("revert").On(refsOf(stacks)...)
}

// listing returns the command that lists the versions of some stacks.
func listing(stacks ...*History) diag.Command {
	if stacks[0].InRollout != "" {
		return diag.Slipway("rollout list").Flags("--versions")
	}
	return command(stacks...).Flags("--list")
}

func refsOf(stacks []*History) []addrs.StackRef {
	return collections.Map(stacks, func(h *History) addrs.StackRef { return h.StackRef })
}

func unavailable(stack addrs.StackRef, v deployed.Version, why string) error {
	return refusal(codes.VersionUnavailable, "version "+v.ID()+" of stack "+stack.Name+" can't be restored", why,
		"Nothing was changed. Deploy that version's commit, or choose another version from ", diag.Slipway("revert").On(stack).Flags("--list"), ".")
}

func noEarlierVersion(h *History) error {
	next := diag.Say("Nothing was changed. Deploy the earlier commit.")
	if h.Environment != "" && h.InRollout == "" {
		next = diag.Say(next, " To return to a rollout of 0.12.0, run ", diag.Slipway("rollout revert", h.Environment), ".")
	}
	return refusal(codes.VersionUnavailable, "stack "+h.Name+" has no earlier version",
		"no earlier deploy has kept one, as those of cdkd, previews and Slipway 0.12.0 or earlier don't", next)
}

func onlyAdded(c *choice) error {
	return refusal(codes.VersionUnavailable, "stack "+c.added[0].Name+" has no earlier version", "the deploy to revert has created it",
		"Nothing was changed. To remove what it has created, run ", diag.Slipway("destroy").On(refsOf(c.added)...), ".")
}

func (c *choice) notKept(h *History) error {
	if c.to == "" {
		return noEarlierVersion(h)
	}
	return refusal(codes.VersionUnavailable, "it is not known what stack "+h.Name+" ran at version "+c.to, "its oldest version is newer",
		"Nothing was changed. Leave that stack out, or choose a version from ", listing(h), ".")
}

func unknownVersion(stacks []*History, name string) error {
	return refusal("version_not_found", "none of the selected stacks has a version "+state.Printable(name),
		"a stack lists the last ten successful deploys that have changed it", listing(stacks...), " shows them.")
}

// alreadyReverted names the versions on both sides of a revert. changed is a stack that it has changed.
func alreadyReverted(stacks []*History, changed *History, revert change) error {
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(h *History) bool { return len(h.Versions) == 0 })
	next := []any{"Nothing was changed."}
	if at := changed.Index(revert.Revert.Version); at >= 0 && at+1 < len(changed.Versions) {
		next = append(next, " To go further back, run ", command(stacks...).Option("--to", changed.Versions[at+1].ID()), ".")
	}
	if revert.complete && len(changed.Versions) > 1 && changed.Versions[1].ID() != revert.Revert.Version {
		next = append(next, " To return to what was reverted, run ", command(stacks...).Option("--to", changed.Versions[1].ID()), ".")
	}

	return refusal("already_reverted", "the newest deploy is the revert "+revert.ID(),
		"it has returned stack "+changed.Name+" to version "+revert.Revert.Version+", and a repeated revert never goes further back", next...)
}

func locked(stack addrs.StackRef, owner string) error {
	return refusal(codes.StackLocked, "stack "+stack.Name+" is locked by "+state.Printable(owner),
		"it is not known yet which deploy is its newest", "Nothing was changed. Wait for that run or cancel it, and then repeat the command. ",
		diag.Slipway("runs list").On(stack), " shows the run.")
}

func cannotMoveBack(obstacles []string) error {
	return refusal("move_refused", "the revert can't give each resource its earlier address", strings.Join(obstacles, "; "),
		"Nothing was changed. Revert to a version in between first, or deploy the earlier commit after a refactor.")
}

func needsOrphans(match Match) error {
	next := []any{"Nothing was changed. Run "}
	for i, release := range match.Releases {
		if i > 0 {
			next = append(next, " and ")
		}
		next = append(next, release)
	}

	next = append(next, ", which deletes nothing. Then repeat the revert, which takes the released resources back.")
	return refusal("move_refused", "the revert needs resources that are orphans at other addresses", strings.Join(match.Obstacles, "; "), next...)
}

// notes returns the warnings about what a revert leaves out.
func (c *choice) notes() (warnings diag.Diagnostics) {
	for _, id := range c.skipped {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "revert_skips", Summary: "the revert skips the newer deploy " + id, Detail: "that deploy was rolled back",
		})
	}

	for _, h := range slices.Concat(c.added, c.received) {
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "revert_keeps_stack", Summary: "stack " + h.Name + " stays", Detail: "it has no earlier version",
		}.WithNext("If you don't need it, run ", diag.Slipway("destroy").On(h.StackRef), "."))
	}
	return warnings
}
