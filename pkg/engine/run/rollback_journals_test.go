package run_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (w *world) submitWith(options request.Options, s appStack) *machine {
	return w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: options})
}

func advisesNoRollback(_ *world, h runlog.Header) string {
	if advises("slipway rollback")(nil, h) == "" {
		return "a diagnostic advises a rollback"
	}
	return ""
}

func refusesDeletedData(_ *world, h runlog.Header) string {
	if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.DataDeleted }) {
		return "no diagnostic has the code data_deleted"
	}
	return ""
}

func TestNoRollbackFollowsTheDeleteOfAStore(t *testing.T) {
	named := func(name string) object { return queue(object{"QueueName": name}) }
	for name, c := range map[string]struct {
		nested bool
		next   object
	}{
		"a removed queue":           {next: object{"Tasks": named("new")}},
		"a replaced queue":          {next: object{"Jobs": named("new")}},
		"a queue in a nested stack": {next: object{"Tasks": named("new")}, nested: true},
	} {
		w := newWorld(t, name)
		// The cleanup deletes Last after the queue, and is cancelled before that.
		first := object{"Jobs": dependingOn(named("old"), "Last"), "Last": topic(object{})}
		w.succeeded(w.deployAll(w.placed(c.nested, nil, first)))

		consent := request.Options{ForceStatefulRecreation: true, NoRollback: true}
		m := w.submitWith(consent, w.placed(c.nested, nil, c.next))
		w.cloud.script("delete Jobs", script{before: func() { w.cancel(m.runID) }})
		h := w.cut(w.finish(m), hasLive("Last", true))
		w.holds(w.children(h.RunID)["App"], advisesNoRollback)

		w.cloud.forget()
		w.failed(w.rollBackApp(), refusesDeletedData, calls())

		// The journal still leads back to that version after another failure.
		w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
		more := with(unrelated(), object{"Bad": failingAfter("Unrelated")})
		h = w.failed(w.finish(w.submitWith(consent, w.placed(c.nested, more, c.next))))
		w.holds(w.children(h.RunID)["App"], advisesNoRollback)

		w.succeeded(w.finish(w.submitWith(consent, w.placed(c.nested, nil, c.next))), hasLive("Last", false))
	}
}

func TestARollbackRevertsTheSiblingOfANestedStackThatHasFailedTwice(t *testing.T) {
	w := newWorld(t)
	version := func(data, web string, more object) appStack {
		first, dataStack := w.nesting(one("Store", showing(data)), nil, nil)
		second, webStack := w.nesting(resources(with(object{"Use": showing(web)}, more)), nil, nil)
		return appStack{
			name: "App", template: resources(object{"Data": first, "Web": dependingOn(second, "Data")}),
			nested: map[string]request.Nested{"Data": dataStack["Kid"], "Web": webStack["Kid"]},
		}
	}
	shown := func() any { return w.record("App~Data").Resources["Store"].Properties["DisplayName"] }
	bad := object{"Bad": failingAfter("Use")}
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
	w.succeeded(w.deployAll(version("1", "1", nil)))
	w.failed(w.finish(w.submitWith(request.Options{NoRollback: true}, version("1", "2", bad))))

	w.failed(w.deployAll(version("3", "3", bad)))
	same[any](w, "the sibling after the automatic rollback", "1", shown())

	w.succeeded(w.rollBackApp())
	same[any](w, "the failed stack after the command", "1", w.record("App~Web").Resources["Use"].Properties["DisplayName"])
}

func TestANestedStackGetsItsJournalHoweverItsParentEnds(t *testing.T) {
	for name, stopRevert := range map[string]func(w *world, runID string) script{
		"its rollback leaves a resource unfinished": func(*world, string) script {
			return script{fails: func(int) *provider.Error {
				return &provider.Error{Kind: provider.KindFailed, Message: "its tasks crash", Unfinished: &provider.Unfinished{}}
			}}
		},
		"its rollback is cancelled": func(w *world, runID string) script {
			return script{before: func() { w.cancel(runID) }}
		},
	} {
		w := newWorld(t, name)
		version := func(v string, more object) appStack {
			// The revert of Kid follows that of First.
			s := w.placed(true, with(object{"First": showing(v)}, more), object{"Inner": showing(v)})
			dependingOn(s.template["Resources"].(object)["Kid"].(object), "First")
			return s
		}
		shown := func() any { return w.record("App~Kid").Resources["Inner"].Properties["DisplayName"] }
		w.succeeded(w.deployAll(version("1", nil)))

		m := w.submitWith(request.Options{}, version("2", object{"Bad": failingAfter("Kid")}))
		w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
		w.cloud.script("update Inner", script{before: func() { w.cloud.script("update First", stopRevert(w, m.runID)) }})
		w.failed(w.finish(m))
		same[any](w, "the nested stack after the deploy", "2", shown())

		w.cloud.script("update First", script{})
		w.cloud.script("update Inner", script{})
		w.succeeded(w.rollBackApp())
		same[any](w, "the nested stack after the command", "1", shown())
	}
}
