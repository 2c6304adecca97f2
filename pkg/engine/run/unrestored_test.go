package run_test

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ignoreReverts makes AWS accept each revert of topic A's display name without applying it.
func ignoreReverts(w *world) {
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		if verb != "update" || !req.Undoing || req.LogicalID != "A" {
			return do()
		}
		missed := &provider.NotInForce{Properties: []string{"DisplayName"}, Reason: "AWS has ignored it"}
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID, NotInForce: missed}, nil
	}
}

func badAfter(logicalID string) object {
	return with(showing("bad"), object{"DependsOn": logicalID})
}

func orphansOf(w *world, stack string) (ids []string) {
	for _, o := range w.record(stack).Orphans {
		ids = append(ids, o.LogicalID)
	}
	slices.Sort(ids)
	return ids
}

// warnsOf reports whether a run or one of its descendants has a warning about an unrestored property.
func warnsOf(w *world, root runlog.Header, summary string) bool {
	return slices.ContainsFunc(must(w.log.ListRuns(w.Context(), runlog.Filter{Root: root.RunID}))(w), func(h runlog.Header) bool {
		return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.NotRestored && d.Summary == summary })
	})
}

func deployWithoutRollback(w *world, s appStack) {
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})))
}

func TestARollbackThatHasNotRestoredAPropertyIsIncomplete(t *testing.T) {
	for name, c := range map[string]struct {
		stack                  string
		depth                  int
		failsInside, byCommand bool
	}{
		"automatic":                       {stack: "App"},
		"by command":                      {stack: "App", byCommand: true},
		"of a nested stack":               {stack: "App~Kid~Kid", depth: 2},
		"of a nested stack, by command":   {stack: "App~Kid~Kid", depth: 2, byCommand: true},
		"of a nested stack that is first": {stack: "App~Kid~Kid", depth: 2, failsInside: true},
	} {
		w := newWorld(t, name)
		version := func(r object, fails bool) appStack {
			s := appStack{name: "App", template: resources(r)}
			last := "A"
			if fails && c.failsInside {
				r["Bad"] = badAfter(last)
			}
			for range c.depth {
				var kid object
				kid, s.nested = w.nesting(s.template, nil, s.nested)
				s.template = one("Kid", kid)
				last = "Kid"
			}
			if fails && !c.failsInside {
				s.template["Resources"].(object)["Bad"] = badAfter(last)
			}
			return s
		}
		good := version(object{"A": showing("old")}, false)
		bad := version(object{
			"A": with(showing(ref("Used")), object{"DependsOn": "Other"}), "Used": showing(ref("Base")), "Base": showing("b"), "Other": showing("o"),
		}, true)
		w.succeeded(w.deployAll(good))
		ignoreReverts(w)

		var h runlog.Header
		if c.byCommand {
			deployWithoutRollback(w, bad)
			h = w.partial(w.finish(w.submit(order{command: runlog.CommandRollback})))
			same(w, "the failure", codes.NotRestored, h.Failure.Code)
		} else {
			h = w.failed(w.deployAll(bad))
			same(w, "the rollback", runlog.RollbackIncomplete, w.children(h.RunID)["App"].Rollback)
		}
		same(w, "the warning is there", true, warnsOf(w, h, "the rollback has not restored DisplayName of A"))
		same(w, "the unsettled properties", []string{"DisplayName"}, w.record(c.stack).Resources["A"].UnsettledProperties)
		same(w, "the orphans", []string{"Base", "Used"}, orphansOf(w, c.stack))

		w.succeeded(w.deployAll(good))
		same(w, "the live name", "old", w.cloud.live[w.record(c.stack).Resources["A"].PhysicalID].Properties["DisplayName"])
	}
}

func TestARollbackKeepsWhatAnUnrestoredPropertyOfANestedStackRefersTo(t *testing.T) {
	for name, failsInside := range map[string]bool{"the parent fails": false, "the nested stack fails": true} {
		w := newWorld(t, name)
		version := func(value any, outer, inner object) appStack {
			s := appStack{name: "App", template: resources(outer)}
			inner["A"] = showing(ref("P"))
			outer["Kid"], s.nested = w.nesting(with(resources(inner), object{"Parameters": object{"P": text}}), object{"P": value}, nil)
			return s
		}
		w.succeeded(w.deployAll(version("old", object{}, object{})))
		ignoreReverts(w)

		outer := object{"Used": showing("u"), "Other": showing("o")}
		inner := object{}
		if failsInside {
			inner["Bad"] = badAfter("A")
		} else {
			outer["Bad"] = badAfter("Kid")
		}
		w.failed(w.deployAll(version(ref("Used"), outer, inner)))

		same(w, "the orphans", []string{"Used"}, orphansOf(w, "App"))
	}
}

func TestARollbackKeepsWhatAnUnrestoredPropertyRefersToInANestedStack(t *testing.T) {
	for name, isNew := range map[string]bool{"the nested stack is new": true, "it is reverted": false} {
		w := newWorld(t, name)
		first := appStack{name: "App", template: one("A", showing("old"))}
		if !isNew {
			first.template["Resources"].(object)["Kid"], first.nested = w.nesting(one("Own", showing("x")), nil, nil)
		}
		w.succeeded(w.deployAll(first))
		ignoreReverts(w)

		inner := with(resources(object{"Own": showing("x"), "Used": showing("u")}), object{"Outputs": object{"Id": object{"Value": ref("Used")}}})
		kid, nested := w.nesting(inner, nil, nil)
		outer := resources(object{"Kid": kid, "A": showing(att("Kid", "Outputs.Id")), "Bad": badAfter("A")})
		w.failed(w.deployAll(appStack{name: "App", template: outer, nested: nested}))

		same(w, "the orphans", []string{"Used"}, orphansOf(w, "App~Kid"))
	}
}

func TestARepeatedRollbackSendsWhatTheFirstHasNotRestored(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("A", showing("old"))))
	normal := w.cloud.around
	ignoreReverts(w)
	w.cloud.script("delete Other", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(resources(object{"A": with(showing("new"), object{"DependsOn": "Other"}), "Other": showing("o"), "Bad": badAfter("A")})))

	w.cloud.around = normal
	w.cloud.script("delete Other", script{})
	w.succeeded(w.finish(w.submit(order{command: runlog.CommandRollback})))

	same(w, "the live name", "old", w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties["DisplayName"])
}

// readsStopped reports every resource as stopped, and notes what each update is told about that.
type readsStopped struct {
	*cloud
	told *[]bool
}

func (r readsStopped) For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error) {
	_, route, err := r.cloud.For(typeName, recorded, properties)
	return r, route, err
}

func (r readsStopped) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := r.cloud.Create(ctx, req)
	progress.Observed = req.Properties
	return progress, err
}

func (r readsStopped) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	live, err := r.cloud.Read(ctx, req)
	live.Stopped = true
	return live, err
}

func (r readsStopped) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	*r.told = append(*r.told, req.WasStopped)
	return r.cloud.Update(ctx, req)
}

func TestARetryAndARollbackKnowThatTheResourceWasStopped(t *testing.T) {
	for name, byCommand := range map[string]bool{"automatic": false, "by command": true} {
		w := newWorld(t, name)
		var told []bool
		w.engine.Providers = readsStopped{w.cloud, &told}
		w.succeeded(w.deploy(one("A", showing("old"))))

		w.cloud.script("update A", script{fails: failsUntil(2, provider.KindUnavailable)})
		w.failed(w.deploy(resources(object{"A": showing("new"), "Bad": badAfter("A")}), func(o *request.Options) { o.NoRollback = byCommand }))
		if byCommand {
			w.succeeded(w.finish(w.submit(order{command: runlog.CommandRollback})))
		}

		same(w, "an update was not told", false, slices.Contains(told, false))
		same(w, "there was a retry and a revert", true, len(told) >= 3)
	}
}
