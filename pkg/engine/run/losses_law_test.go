package run_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/losslaw"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestEachEditOfAStatefulTypeKeepsItsDataOrIsRefusedBeforeTheFirstChange(t *testing.T) {
	sample.Slow(t)
	for i, typ := range losslaw.Types(t) {
		t.Run(typ.Name, func(t *testing.T) {
			t.Parallel()
			for _, c := range losslaw.Cases(i, typ) {
				for _, e := range c.Edits() {
					newWorld(t, fmt.Sprintf("%s with %s, nested %t", e, c.Policy, c.Nested)).checkLossLaw(c, e)
				}
			}
		})
	}
}

// stackOfCase returns the stack of a case after an edit.
func (w *world) stackOfCase(c losslaw.Case, e losslaw.Edit) appStack {
	if !c.Nested {
		return taker(c.Resources(e))
	}

	outer := object{}
	s := taker(outer)
	outer["Kid"], s.nested = w.nesting(resources(c.Resources(e)), nil, nil)
	return s
}

func (w *world) checkLossLaw(c losslaw.Case, e losslaw.Edit) {
	w.strays = true
	options := request.Options{DisableValidation: true}
	w.succeeded(w.deployApp(options, w.stackOfCase(c, "")))

	h := w.deployApp(options, w.stackOfCase(c, e))
	if c.MayPass(e) {
		w.succeeded(h)
		return
	}
	w.failed(h, unbegun, calls())
	if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Severity == diag.Error && d.Code == codes.DataLoss }) {
		w.Errorf("the deploy was not refused for its loss: %v", h.Diagnostics)
		return
	}

	options.AllowChange = advisedValues(h)
	options.ForceStatefulRecreation = len(options.AllowChange) == 0
	if options.ForceStatefulRecreation != c.NeedsForce(e) {
		w.Errorf("the advised values are %q, and only a replacement that deletes data should have none", options.AllowChange)
	}
	w.succeeded(w.deployApp(options, w.stackOfCase(c, e)))
}

// advisedValues returns the values of --allow-change in the advice of a run.
func advisedValues(h runlog.Header) (values []string) {
	for _, d := range h.Diagnostics {
		for _, rest := range strings.Split(d.Next, "--allow-change ")[1:] {
			values = append(values, strings.Trim(strings.Fields(rest)[0], "`.'"))
		}
	}
	return values
}
