package planrisk

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// unknownValue matches the placeholder that diff.Redact writes for a value that is unknown at plan time.
var unknownValue = regexp.MustCompile(`\(known after deploy: ([^()]*)\)`)

// Access returns who gains and who loses which actions on what in a stack, with the gains first. A resource with a broadening change always
// has a gain. If the plan does not say what exactly, as the plans of release 0.4.0 don't, the gain is the whole statement.
func Access(v plan.StackView) []diff.AccessChange {
	labels := labelsOf(v)
	var gains, losses []diff.AccessChange
	described := map[string]bool{}
	for _, c := range v.Access {
		if c.Gains {
			described[c.LogicalID] = true
			gains = append(gains, c)
		} else {
			losses = append(losses, c)
		}
	}
	for _, b := range v.Broadened {
		if !described[b.LogicalID] {
			gains = append(gains, wholeGain(b, cmp.Or(labels[b.LogicalID], b.LogicalID)))
		}
	}
	return collections.Map(append(gains, losses...), func(c diff.AccessChange) diff.AccessChange {
		c.Who = collections.Map(c.Who, labels.named)
		c.Actions = collections.Map(c.Actions, labels.named)
		c.On = collections.Map(c.On, labels.named)
		c.If = labels.named(c.If)
		c.Note = labels.named(c.Note)
		return c
	})
}

func wholeGain(b diff.Broadening, label string) diff.AccessChange {
	holder := cmp.Or(b.Holder, "${"+label+"}")
	c := diff.AccessChange{LogicalID: b.LogicalID, Type: b.Type, Gains: true, Who: []string{cmp.Or(b.To, holder)}, Actions: []string{b.Allows}, If: b.If}
	if b.On != "" || b.To != "" {
		c.On = []string{cmp.Or(b.On, holder)}
	}
	return c
}

// resourceLabels has the construct paths of a plan's resources, by logical ID.
type resourceLabels map[string]string

func labelsOf(v plan.StackView) resourceLabels {
	labels := resourceLabels{}
	for _, c := range v.Changes {
		labels[c.LogicalID] = c.Label(c.LogicalID)
	}
	return labels
}

// named writes the unknown values in a text in the CDK's notation.
func (labels resourceLabels) named(text string) string {
	return unknownValue.ReplaceAllStringFunc(text, func(unknown string) string {
		refs := strings.Split(unknownValue.FindStringSubmatch(unknown)[1], ", ")
		for i, ref := range refs {
			if id, _, _ := strings.Cut(ref, "."); labels[id] != "" {
				refs[i] = labels[id] + ref[len(id):]
			} else {
				refs[i] = ValueSource(ref)
			}
		}
		return "${" + strings.Join(refs, ", ") + "}"
	})
}

// ValueSource turns a plan's reference to another stack's value into readable text. "export:Name" becomes "export Name", and
// "output:Stack|Region|Name" becomes "output Name of stack Stack".
func ValueSource(ref string) string {
	if name, ok := strings.CutPrefix(ref, intrinsic.ExportPrefix); ok {
		return "export " + name
	}
	if key, ok := strings.CutPrefix(ref, intrinsic.OutputPrefix); ok {
		if parts := strings.Split(key, "|"); len(parts) >= 3 {
			return "output " + parts[2] + " of stack " + parts[0]
		}
	}
	return ref
}
