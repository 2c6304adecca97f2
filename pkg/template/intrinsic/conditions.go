package intrinsic

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// EvaluateConditions evaluates each of the template's Conditions once. Conditions may refer to each other in any order. An unknown, cyclic
// or malformed condition is an error, and the result then omits the conditions that could not be evaluated
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/conditions-section-structure.html).
func EvaluateConditions(t *template.Template, params map[string]any, pseudo Pseudo) (map[string]bool, diag.Diagnostics) {
	c := newConditions(t, &Scope{Template: t, Parameters: params, Pseudo: pseudo}, new(budget.Work))
	for _, name := range slices.Sorted(maps.Keys(t.Conditions)) {
		c.named(name, "Conditions."+name)
	}
	out := map[string]bool{}
	for name, v := range c.done {
		if b, ok := v.(bool); ok {
			out[name] = b
		}
	}
	return out, c.e.diags
}

// conditions evaluates named conditions on demand.
type conditions struct {
	e     *evaluation
	exprs map[string]any
	done  map[string]any // results by condition name: a bool, or failed{} after an error
	stack []string       // the conditions being evaluated, outermost first
}

func newConditions(t *template.Template, scope *Scope, work *budget.Work) *conditions {
	c := &conditions{exprs: t.Conditions, done: map[string]any{}}
	c.e = &evaluation{scope: scope, place: inConditions, condition: c.named, work: work}
	return c
}

func (c *conditions) named(name, path string) any {
	if v, ok := c.done[name]; ok {
		return v
	}
	expr, ok := c.exprs[name]
	if !ok {
		return c.e.fail(path, "unknown condition "+name, c.e.suggest(name, slices.Sorted(maps.Keys(c.exprs))))
	}
	// The loop below searches c.stack for a cycle. Count that search against the limit on the evaluation's work. Doing so also bounds how
	// deeply conditions can refer to each other.
	if !c.e.spend(len(c.stack), path) {
		return failed{}
	}
	for i, outer := range c.stack {
		if outer == name {
			cycle := append(append([]string{}, c.stack[i:]...), name)
			return c.e.fail(path, "conditions have a circular reference", strings.Join(cycle, " → "))
		}
	}
	c.stack = append(c.stack, name)
	place := c.e.place
	c.e.place = inConditions
	v := c.e.boolean(expr, "Conditions."+name)
	c.e.place = place
	c.stack = c.stack[:len(c.stack)-1]
	if _, ok := v.(bool); !ok {
		v = failed{}
	}
	c.done[name] = v
	return v
}
