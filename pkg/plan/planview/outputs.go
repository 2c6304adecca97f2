package planview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// OutputCount stands for the outputs that the CDK has generated, and that have the same kind of change.
type OutputCount struct {
	// Kind is that of [diff.OutputChange].
	Kind  string
	Count int
}

// outputs returns the changes of outputs to list, and counts the others. A generated output is only counted if it is new, or if it
// connects a nested stack to its parent. Any other change of one affects other stacks, so it is listed after the app's own outputs.
// The changed outputs whose new values are not known yet share one row.
func (d describer) outputs(changes []diff.OutputChange) (listed []diff.OutputChange, counted []OutputCount) {
	var generated []diff.OutputChange
	var pending []string
	pendingGenerated := map[string]bool{}
	hidden := map[string]map[string]bool{"add": {}, "modify": {}, "remove": {}}
	for _, o := range changes {
		// The CDK names its generated exports "Stack:Output", so keep only the part after the colon.
		name := o.Name[strings.LastIndexByte(o.Name, ':')+1:]
		isPending := o.Kind == "modify" && o.Unknown && !o.Withheld && !d.Unfolded && !d.FullValues
		switch isGenerated := d.Names.GeneratedOutput(d.stack.Name, name); {
		case !isGenerated && isPending && !o.Export:
			pending = append(pending, o.Name)
		case !isGenerated:
			listed = append(listed, o)
		case d.Unfolded:
			generated = append(generated, o)
		case o.Kind == "add" || d.nested && hidden[o.Kind] != nil:
			hidden[o.Kind][name] = true
		case isPending:
			pendingGenerated[name] = true
		default:
			if value := d.Names.Output(d.stack, name); value != "" {
				o.Name = "${" + value + "}"
			}
			generated = append(generated, o)
		}
	}
	for _, kind := range []string{"remove", "modify", "add"} {
		if n := len(hidden[kind]); n > 0 {
			counted = append(counted, OutputCount{kind, n})
		}
	}
	switch n := len(pendingGenerated); {
	case n > 0 && len(pending) > 0:
		pending = append(pending, "and "+texts.Plural(n, "generated one"))
	case n > 0:
		pending = []string{fmt.Sprint("(", n, " generated for other stacks)")}
	}
	if len(pending) > 0 {
		listed = append(listed, diff.OutputChange{Name: strings.Join(pending, ", "), Kind: "modify", Unknown: true})
	}
	return append(listed, generated...), counted
}

// withoutTheirExports leaves out each export that changes together with its output. A plan does not link the two, so an export stays if it
// may be an output of its own: if an output could have its name, and the plan has no value to compare.
func withoutTheirExports(changes []diff.OutputChange) []diff.OutputChange {
	key := func(o diff.OutputChange) string {
		return fmt.Sprintf("%s %t %t %#v %#v", o.Kind, o.Unknown, o.Renamed, o.Old, o.New)
	}
	unpaired := map[string]int{}
	for _, o := range changes {
		if !o.Export {
			unpaired[key(o)]++
		}
	}

	return slices.DeleteFunc(slices.Clone(changes), func(o diff.OutputChange) bool {
		mayBeOutput := o.Old == nil && o.New == nil && uniqueid.Alphanumeric(o.Name) == o.Name
		if !o.Export || mayBeOutput || unpaired[key(o)] == 0 {
			return false
		}
		unpaired[key(o)]--
		return true
	})
}

// OutputValues returns the old and the new value of an output, each on one line. A value that does not exist is empty. The width is that
// of [valuediff.Pair].
func OutputValues(o diff.OutputChange, width int) (before, after string) {
	before, after = valuediff.Pair(o.Old, o.New, width)
	if o.Withheld {
		before = "(withheld: it may be a secret)"
	}
	if o.Unknown {
		after = "(known after deploy)"
	}
	return before, after
}
