package planner

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/core/plancheck"
	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/internal/model/restore"
	"github.com/slipway-cdk/slipway/internal/testsupport/planpairs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheVerdictsAreThoseOfTheOldFunctions(t *testing.T) {
	verdicts := map[string]int{}
	for seed := range uint64(20000) {
		was, now := planpairs.Pair(seed)
		stack := func(s planpairs.Source) *Stack {
			p := &Stack{View: s.View("Web"), Binding: plancheck.Binding{StateETag: s.Word(), Parameters: s.Word()}, current: &state.Record{}}
			p.outside = planpairs.Pick(s, nil, map[string]string{}, map[string]string{s.Word(): s.Word(), "c": s.Word()})
			p.View.Outline.Basis.Outside = planpairs.Pick(s, "other", p.file.Facts.OutsideDigest())
			p.View.Outline = planpairs.Pick(s, p.View.Outline, p.View.Outline, nil)
			p.undecided = planpairs.Pick(s, "", "", "", "why")
			return p
		}
		shown, p := stack(was), stack(now)
		req := request.Request{Stacks: []request.Stack{{StackRef: p.ref(), DependsOn: planpairs.Pick(was, nil, []string{"Data"})}}}
		req.PlanRun = planpairs.Pick(was, "", "plan")
		req.Forecast.Approved = was.Bool()
		stored, _ := json.Marshal(ViewsToStore(req, []*Stack{shown}))
		var views runstore.PlanViews
		if err := json.Unmarshal(stored, &views); err != nil {
			t.Fatal(err)
		}
		views.Bindings = planpairs.Pick(was, views.Bindings, views.Bindings, nil)
		views.Views = planpairs.Pick(was, views.Views, views.Views, views.Views, nil)
		old, _ := oldCheckShown(req, p, views)
		got, want := beyondShown(req, p, views).Err(), old.Err()
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %#v, want %#v", seed, got, want)
		}
		verdict := "covered"
		if list := diag.From(want); len(list) > 0 {
			verdict = fmt.Sprintf("%.20s: %.20s", list[0].Summary, list[0].Detail)
		}
		verdicts[verdict]++
	}
	t.Log(verdicts)
}

func oldCheckShown(req request.Request, p *Stack, views runstore.PlanViews) (diag.Diagnostics, error) {
	s := req.Stacks[0]
	key := runstore.StackID(s.StackRef)
	if was, ok := views.Bindings[key]; ok && req.PlanRun != "" && was != p.Binding {
		return changedSince(req, s), nil
	}
	if stale := checkOutside(req, p, views); stale != nil {
		return stale, nil
	}
	shown, listed := views.Deletions[key]
	known := make(map[plancheck.Deletion]bool, len(shown))
	for _, d := range shown {
		known[d] = true
	}
	if id := p.unshownImport(views); listed && id != "" {
		return notShown(req, s, id, "the run would import "+id+", and the plan that was shown does not", "its name was free or not yet known then"), nil
	}
	for _, d := range p.deletions() {
		if listed && !known[d] {
			return notShown(req, s, d.LogicalID, "the run would delete "+cmp.Or(d.PhysicalID, d.LogicalID)+", and the plan that was shown does not",
				"a value that the stack reads has changed since, or another run has left the resource"), nil
		}
	}
	return nil, nil
}

func checkOutside(req request.Request, p *Stack, views runstore.PlanViews) diag.Diagnostics {
	s := req.Stacks[0]
	if !isApproved(req, s) {
		return nil
	}
	stale := func(what string) diag.Diagnostics {
		refusal := notShown(req, s, "", "the plan of stack "+s.Name+" is stale", what+restore.HasChanged)
		refusal[0].Code = codes.OutsideValueChanged
		return refusal
	}
	if shown, stored := views.Outside[runstore.StackID(s.StackRef)]; stored {
		for _, key := range slices.Sorted(maps.Keys(shown)) {
			if now, read := p.outside[key]; read && now != shown[key] {
				return stale(key)
			}
		}
		return nil
	}
	// Release 0.3.0 stored one digest of all values. It is useful only if no earlier stack of the deployment may have changed one.
	for _, v := range views.Views {
		same := v.Stack == s.Name && v.Account == s.Account && v.Region == s.Region && v.Outline != nil && v.Undecided == ""
		if same && req.PlanRun != "" && len(s.DependsOn) == 0 && v.Outline.Basis.Outside != p.file.Facts.OutsideDigest() {
			return stale("an export, output or SSM parameter that it reads")
		}
	}
	return nil
}

func (p *Stack) unshownImport(shown runstore.PlanViews) string {
	announced := map[string]string{}
	for _, v := range shown.Views {
		if v.Stack == p.View.Stack && v.Account == p.View.Account && v.Region == p.View.Region {
			for _, c := range v.Changes {
				announced[c.LogicalID] += c.Imported
			}
		}
	}
	for _, c := range p.View.Changes {
		if c.Imported != "" && c.Imported != announced[c.LogicalID] {
			return c.LogicalID
		}
	}
	return ""
}
