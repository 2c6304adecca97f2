package planner

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A diff outside a control plane may run under a role with fewer permissions than the deploy has. A denied read then does not fail the
// plan. It makes unknown what depends on it, and the plan has a warning with the code codes.NotChecked:
//
//   - Without the key for secrets, each property and output that derives from a secret may change.
//   - A resource that can't be read is assumed to exist, and to hold data if its type can.
//   - Without a lookup or a macro that the template needs, the stack is not compared.

// unchecked collects what the plan of one stack could not check.
type unchecked struct {
	// secrets has the paths of the properties and outputs that were not compared.
	secrets map[string]bool

	mu sync.Mutex
	// resources has the error of each denied read, by the resource's type and physical ID.
	resources map[string]error
}

// hasReadOnlyRole reports whether the plan is such a diff.
func (c *planning) hasReadOnlyRole() bool { return c.at.displayed && c.req.ReadOnly }

// tolerateDenials prepares a diff for denied reads.
func (c *planning) tolerateDenials() {
	if !c.hasReadOnlyRole() {
		return
	}
	u := &c.unchecked
	u.resources = map[string]error{}
	c.Facts.ReadOnlyRole = true
	c.Live.Denied = func(r *state.Resource, err error) {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.resources[r.ResourceType+" "+r.PhysicalID] = err
	}
}

func (u *unchecked) addSecret(path ...string) {
	if u.secrets == nil {
		u.secrets = map[string]bool{}
	}
	u.secrets[strings.Join(path, ".")] = true
}

// uncompared returns an unknown value for a secret place that can't be compared without the key.
func (c *comparison) uncompared(id string, m intrinsic.Mark) (any, bool) {
	value, ok := c.places.Uncompared(id, m)
	if ok {
		c.unchecked.addSecret(append([]string{id}, m.Path...)...)
	}
	return value, ok
}

// warnOfUnchecked names the secrets and the resources that the role could not read.
func (c *planning) warnOfUnchecked() (diags diag.Diagnostics) {
	u := &c.unchecked
	if len(u.secrets) > 0 {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Summary: "it is not known whether these secrets change: " + texts.FirstFew(slices.Sorted(maps.Keys(u.secrets)), 5),
			Detail: "the role may not use the key for secrets, so the diff shows them as possible changes", Next: secrets.AdviceWithoutKey,
		})
	}
	if names := slices.Sorted(maps.Keys(u.resources)); len(names) > 0 {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Summary: "the role may not read " + texts.FirstFew(names, 5), Detail: u.resources[names[0]].Error(),
			Next: "The diff assumes the worse case. Allow these reads to see what the deploy would do.",
		})
	}
	return diags
}

// giveUpIfUnchecked marks the stack as not compared if all of its errors are denied reads. err is the error of planning it.
func (c *planning) giveUpIfUnchecked(err error) error {
	refused, failure := runstore.AsDiagnostics(err)
	errs := slices.DeleteFunc(slices.Concat(c.diags, refused), func(d diag.Diagnostic) bool { return d.Severity != diag.Error })
	if failure != nil || len(errs) == 0 || slices.ContainsFunc(errs, func(d diag.Diagnostic) bool { return d.Code != codes.NotChecked }) {
		return err
	}
	c.plan.undecided = errs[0].Summary
	for _, d := range errs {
		d.Severity = diag.Warning
		d.Stack = c.stack.Name
		d.Summary = "the stack is not compared: " + d.Summary
		c.plan.denied = append(c.plan.denied, d)
	}
	return nil
}
