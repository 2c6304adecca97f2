package planrisk

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
)

// maxNamed limits how many losses a refusal names, and how many values its advice has before they are merged.
const maxNamed = 20

// Refusal returns the error for the losses that nobody has agreed to, or nil if there are none. It is one diagnostic, so that its advice
// covers all of them.
func Refusal(losses []StackLoss) diag.Diagnostics {
	if len(losses) == 0 {
		return nil
	}

	clauses := distinct(collections.Map(losses, func(l StackLoss) string { return l.Summary }))
	refusal := diag.Diagnostic{
		Severity: diag.Error, Code: codes.DataLoss, Summary: "the deploy would lose data, and nobody has agreed to that",
		Detail: strings.Join(clauses[:min(len(clauses), maxNamed)], "; "),
	}.WithNext(advice(losses))
	switch {
	case allAre(losses, plan.LossHeld):
		refusal.Code = codes.RevertHeld
		refusal.Summary = "the deploy would change a reverted stack, and nobody has agreed to that"
	case allAre(losses, plan.LossInexact):
		refusal.Code = codes.RevertInexact
		refusal.Summary = "the revert would not be exact, and nobody has agreed to that"
	}
	if more := len(clauses) - maxNamed; more > 0 {
		refusal.Detail += "; the plan has " + texts.Plural(more, "further change") + " of this kind"
	}
	if first := losses[0].Stack; !slices.ContainsFunc(losses, func(l StackLoss) bool { return l.Stack != first }) {
		refusal.Stack = first.Name
	}
	return diag.Diagnostics{refusal}
}

func allAre(losses []StackLoss, kind plan.LossKind) bool {
	return !slices.ContainsFunc(losses, func(l StackLoss) bool { return l.Kind != kind })
}

// RefusalAtWrite returns the error for a possible loss that has become certain.
func RefusalAtWrite(loss StackLoss) diag.Diagnostics {
	loss.Summary += ", and the values that are now known make that certain"
	return Refusal([]StackLoss{loss})
}

// advice begins with the commands that lose nothing.
func advice(losses []StackLoss) diag.Text {
	var sentences []string
	var advised diag.Advised
	for _, l := range losses {
		advised = advised.And(l.Advised)
		switch {
		case l.Instead == "":
		case l.Kind == plan.LossCopy:
			sentences = append(sentences, "To take over the existing resources instead, run `"+l.Instead+"`.")
		default:
			sentences = append(sentences, "To keep a resource that was renamed or moved, run `"+l.Instead+"` first.")
		}
	}
	sentences = distinct(sentences)

	ifMeant := "If the loss is meant, deploy with `"
	switch {
	case allAre(losses, plan.LossHeld):
		ifMeant = "If the app has the fix now, deploy with `"
	case slices.ContainsFunc(losses, func(l StackLoss) bool { return l.Kind == plan.LossInexact }):
		ifMeant = "If you accept that, repeat the command with `"
	}
	return advised.Of(strings.Join(append(sentences[:min(len(sentences), maxNamed)], ifMeant+flagsFor(losses)+"`."), " "))
}

// flagsFor returns the flags that cover some losses.
func flagsFor(losses []StackLoss) string {
	var flags []string
	if slices.ContainsFunc(losses, func(l StackLoss) bool { return l.AllowChange == "" }) {
		flags = []string{"--force-stateful-recreation"}
		losses = slices.DeleteFunc(slices.Clone(losses), func(l StackLoss) bool { return l.Kind != plan.LossHeld })
	}
	return strings.Join(append(flags, collections.Map(ValuesFor(losses), asFlag)...), " ")
}

func asFlag(value string) string {
	if strings.ContainsAny(value, "*#") {
		value = "'" + value + "'"
	}
	return "--allow-change " + value
}

// ValuesFor returns the values of --allow-change that cover some losses. If there are many, it merges those of each stack.
func ValuesFor(losses []StackLoss) []string {
	values := distinct(collections.Map(losses, func(l StackLoss) string { return l.AllowChange }))
	if len(values) <= maxNamed {
		return values
	}

	// The value for a resource without a construct path begins with the stack's name, and not with that of its Stage.
	groupOf := func(l StackLoss) string {
		first, _, _ := strings.Cut(l.AllowChange, "/")
		return l.Stack.String() + " " + first
	}
	groups := map[string][]string{}
	for _, l := range losses {
		groups[groupOf(l)] = append(groups[groupOf(l)], l.AllowChange)
	}

	return distinct(collections.Map(losses, func(l StackLoss) string {
		group := groups[groupOf(l)]
		if len(distinct(slices.Clone(group))) == 1 {
			return l.AllowChange
		}
		merged := commonConstruct(group) + "/**"
		if _, covers := l.AllowedBy(allowchange.Valid([]string{merged})); covers {
			return merged
		}
		return l.AllowChange
	}))
}

// commonConstruct returns the longest path that all values begin with, or "." if there is none.
func commonConstruct(values []string) string {
	common := values[0]
	for _, value := range values {
		for common != "." && !strings.HasPrefix(value+"/", common+"/") {
			common = path.Dir(common)
		}
	}
	return common
}

// distinct returns the texts without repetitions and empty ones, in their order.
func distinct(all []string) []string {
	seen := map[string]bool{"": true}
	return slices.DeleteFunc(all, func(text string) bool {
		repeated := seen[text]
		seen[text] = true
		return repeated
	})
}
