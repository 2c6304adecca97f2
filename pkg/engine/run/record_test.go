package run_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const recordKey = "slipway/deployed/" + account + "/" + region + "/App.json"

func (w *world) records() deployed.Store {
	return deployed.Store{States: stackstate.New(w.states, w.log)}
}

func (w *world) described(stack string) deployed.Stack {
	w.Helper()
	return must(w.records().Read(w.Context(), addrs.StateAddress{StackRef: stackRef(stack)}))(w)
}

// whatRuns describes a stack as "COMMIT@VERSION partly:COMMIT reverted:COMMIT (MARK)", without the parts that don't apply.
func (w *world) whatRuns(stack string) string {
	w.Helper()
	s := w.described(stack)
	var parts []string
	if r := s.Record; r != nil {
		for i, source := range []*deployed.Source{r.Has, r.Partly, r.Reverted} {
			if source != nil {
				parts = append(parts, []string{"", "partly:", "reverted:"}[i]+texts.JoinNonEmpty("@", source.Commit, source.Version))
			}
		}
	}
	if s.Mark != "" {
		parts = append(parts, "("+string(s.Mark)+")")
	}
	return strings.Join(parts, " ")
}

// from gives a deployment a source: a commit, "COMMIT@VERSION" for a rollout, or "<COMMIT@VERSION" for a revert.
func from(source string, a app) app {
	source, reverts := strings.CutPrefix(source, "<")
	commit, version, _ := strings.Cut(source, "@")
	a.change = func(r *request.Request) {
		r.Audit = &runlog.Audit{Commit: commit, Subject: "Subject of " + commit, Rollout: version}
		if version != "" {
			r.OfRollout = request.OfRollout{Version: version, Environment: "production"}
		}
		if reverts {
			r.Audit.Rollout = "revert"
			r.Audit.Revert = &runlog.Revert{Version: version}
		}
	}
	return a
}

// valued is a deploy of a topic with a value, and brokenAfter is one that fails after it has written that value.
func valued(value string) app { return only(one("A", showing(value))) }

func brokenAfter(value string, rollsBack bool) app {
	a := only(resources(object{"A": showing(value), "Bad": with(showing("bad"), object{"DependsOn": "A"})}))
	a.options.NoRollback = !rollsBack
	return a
}

// A recordStep is one thing that happens to the stack App.
type recordStep func(*world)

func playing(source string, a app) recordStep {
	return func(w *world) { w.finish(w.submitApp(from(source, a))) }
}

func TestTheRecordSaysWhatAStackRuns(t *testing.T) {
	first := playing("c1@v1", valued("1"))
	rollBack := func(w *world) { w.succeeded(w.rollBackApp()) }
	anotherTool := func(w *world) {
		w.edit(func(rec *state.Record) { rec.Resources["A"].Attributes = object{"Theirs": "x"} })
	}
	notInForce := func(w *world) {
		normal := w.cloud.around
		ignoreUpdates(w)
		w.partial(w.finish(w.submitApp(from("c2", valued("2")))))
		w.cloud.around = normal
	}
	refusing := func(call string) recordStep {
		return func(w *world) { w.cloud.script(call, script{fails: fails(provider.KindInvalid)}) }
	}
	unplannable := only(one("A", showing(importOf("nothing"))))
	withOld := only(resources(object{"A": showing("1"), "Old": showing("old")}))

	for name, c := range map[string]struct {
		steps []recordStep
		want  string
	}{
		"a first deploy":                     {[]recordStep{playing("c1", valued("1"))}, "c1"},
		"a hotfix":                           {[]recordStep{first, playing("c2", valued("2"))}, "c2"},
		"a plain deploy without changes":     {[]recordStep{first, playing("c2", valued("1"))}, "c2@v1"},
		"the same without a commit":          {[]recordStep{first, playing("", valued("1"))}, "c1@v1"},
		"a rollout without changes":          {[]recordStep{first, playing("c2@v2", valued("1"))}, "c2@v2"},
		"a revert":                           {[]recordStep{first, playing("c2@v2", valued("2")), playing("<c1@v1", valued("1"))}, "c1@v1 reverted:c2@v2"},
		"the revert of a failed deploy":      {[]recordStep{first, playing("c2@v2", brokenAfter("2", false)), playing("<c1@v1", valued("1"))}, "c1@v1 reverted:c2@v2"},
		"a deploy after a revert":            {[]recordStep{first, playing("c2", valued("2")), playing("<c1@v1", valued("1")), playing("c3", valued("3"))}, "c3"},
		"a refused deploy":                   {[]recordStep{first, playing("c2", unplannable)}, "c1@v1"},
		"a deploy that is rolled back":       {[]recordStep{first, playing("c2", brokenAfter("2", true))}, "c1@v1"},
		"an unchanged deploy after that":     {[]recordStep{first, playing("c2", brokenAfter("2", true)), playing("c3", valued("1"))}, "c3@v1"},
		"a first deploy that is rolled back": {[]recordStep{playing("c1", brokenAfter("1", true))}, ""},
		"a failure without a rollback":       {[]recordStep{first, playing("c2", brokenAfter("2", false))}, "c1@v1 partly:c2 (incomplete)"},
		"a first deploy that fails so":       {[]recordStep{playing("c1", brokenAfter("1", false))}, "partly:c1 (incomplete)"},
		"its rollback":                       {[]recordStep{first, playing("c2", brokenAfter("2", false)), rollBack}, "c1@v1"},
		"a rollback that fails": {
			[]recordStep{first, playing("c2", brokenAfter("2", false)), refusing("update A"), func(w *world) { w.rollBackApp() }},
			"c1@v1 partly:c2 (incomplete)",
		},
		"a rolled back deploy after a failed one": {
			[]recordStep{first, playing("c2", brokenAfter("2", false)), playing("c3", brokenAfter("3", true))}, "c1@v1 partly:c2 (incomplete)",
		},
		"a change that is not in force": {[]recordStep{first, notInForce}, "c1@v1 partly:c2 (incomplete)"},
		"a rollback to that change": {
			[]recordStep{first, notInForce, playing("c3", brokenAfter("3", false)), rollBack}, "c1@v1 partly:c2 (incomplete)",
		},
		"a deploy that leaves an old resource": {[]recordStep{playing("c1", withOld), refusing("delete Old"), playing("c2", valued("2"))}, "c2"},
		"a destroy that fails":                 {[]recordStep{first, refusing("delete A"), playing("c2", destroyed(valued("1")))}, "c1@v1 partly:c2 (incomplete)"},
		"another tool's write":                 {[]recordStep{first, anotherTool}, "c1@v1 (changed since)"},
		"a rolled back deploy after it":        {[]recordStep{first, anotherTool, playing("c2", brokenAfter("2", true))}, "c1@v1 (changed since)"},
		"an unchanged deploy after it":         {[]recordStep{first, anotherTool, playing("c2", valued("1"))}, "c2"},
		"a lock":                               {[]recordStep{first, func(w *world) { w.lock("App", `{"owner":"them"}`) }}, "c1@v1 (locked)"},
	} {
		w := newWorld(t, name)
		for _, step := range c.steps {
			step(w)
		}
		same(w, "what runs", c.want, w.whatRuns("App"))
	}
}

func TestTheRecordHasTheFactsOfTheRequest(t *testing.T) {
	w := newWorld(t)
	a := from("c1@v1", valued("1"))
	ofRollout := a.change
	a.change = func(r *request.Request) {
		ofRollout(r)
		r.Audit.SourceURL = "https://example.com/pull/1"
		r.FirstStack = stackRef("First")
		r.Stacks[0].Stage = "Prod"
	}

	h := w.succeeded(w.finish(w.submitApp(a)))

	own := w.children(h.RunID)["App"]
	source := deployed.Source{
		Commit: "c1", Subject: "Subject of c1", SourceURL: "https://example.com/pull/1", Run: h.RunID, Rollout: "v1", Version: "v1", Time: own.FinishedAt,
		Created: true,
	}
	same(w, "the record", &deployed.Record{
		State: own.State(), StateETag: own.StateETag, Stage: "Prod", Path: "App", Environment: "production", App: stackRef("First"),
		Has: &source, Inputs: own.Footprint.Inputs,
		Versions: []deployed.Version{{Source: source, File: h.RunID, Content: own.Footprint.Version.Content, First: true}},
	}, w.described("App").Record)

	playing("c2", valued("2"))(w)
	same(w, "the environment after a hotfix", "production", w.described("App").Record.Environment)
}

func TestOnlyOutermostStacksHaveRecordsAndADestroyDeletesThem(t *testing.T) {
	w := newWorld(t)
	levels := func(version string, bad int) app {
		return app{command: runlog.CommandDeploy, stacks: []appStack{w.levels(version, bad)}}
	}

	playing("c1", levels("1", 0))(w)
	playing("c2", levels("2", 3))(w)
	same(w, "what runs after a nested stack has failed", "c1", w.whatRuns("App"))
	playing("c3", levels("3", 0))(w)
	same(w, "what runs", "c3", w.whatRuns("App"))
	same(w, "the number of records", 1, len(w.objects.Bodies("slipway/deployed/")))

	playing("c4", destroyed(only(nil)))(w)
	same(w, "the number of records after a destroy", 0, len(w.objects.Bodies("slipway/deployed/")))
}

func TestADeferredCleanupLeavesItsStackUnmarked(t *testing.T) {
	w := imported(t)
	h := w.succeeded(w.finish(w.submitApp(from("c2", app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "Producer", template: resources(object{"P": topic(object{"DisplayName": "release"})})},
		{name: "Consumer", template: resources(object{"C": queue(object{})}), dependsOn: []string{"Producer"}},
	}}))))

	runs := must(w.log.ListRuns(w.Context(), runlog.Filter{Root: h.RunID, Stack: stackRef("Producer")}))(w)
	same(w, "the number of the producer's runs", 2, len(runs))
	same(w, "what the producer runs", "c2", w.whatRuns("Producer"))
}

// However a deploy ends, an unmarked record names the commit whose value the cloud has.
func TestTheRecordIsTrueOrMarkedAfterACrashOrACancellationAtAnyCall(t *testing.T) {
	begin := func(title ...any) (*world, *machine) {
		w := newWorld(t, title...)
		playing("1", valued("1"))(w)
		return w, w.submitApp(from("2", valued("2")))
	}
	w, m := begin()
	earlier := w.faults.n
	w.finish(m)
	calls := w.faults.n - earlier

	for _, how := range []string{"crash before", "crash after", "cancellation"} {
		for call := 1; call <= calls; call += stride(t) {
			w, m := begin(how, " at call ", call)
			at := w.faults.n + call
			if how == "cancellation" {
				w.cancelAhead(at, m, new(bool))
				w.finish(m)
			} else {
				w.faults.strike(breakage{call: at, after: how == "crash after", dies: true})
				m.runIntoFault()
				w.deadHolders["process-1"] = true
				for _, dead := range w.running() {
					dead.stop()
				}
				w.settle(w.process("janitor"), m.runID)
			}

			s := w.described("App")
			live := w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties["DisplayName"]
			if s.Mark == "" {
				same(w, "the unmarked commit", live, any(s.Has().Commit))
			} else {
				same(w, "the mark", deployed.Incomplete, s.Mark)
			}
			if w.children(m.runID)["App"].Result == runlog.ResultSucceeded {
				same(w, "what runs after a success", "2", w.whatRuns("App"))
			}
		}
	}
}

func TestALateWriteOfTheRecordUndoesNoLaterRun(t *testing.T) {
	for name, c := range map[string]struct{ late, later app }{
		"a change, and another":          {valued("2"), valued("3")},
		"a change, and an unchanged one": {valued("2"), valued("2")},
		"two unchanged deploys":          {valued("1"), valued("1")},
		"an unchanged deploy, a change":  {valued("1"), valued("3")},
		"a failure, and a change":        {brokenAfter("2", false), valued("3")},
		"a destroy, and a new stack":     {destroyed(valued("1")), valued("3")},
	} {
		w := newWorld(t, name)
		playing("c1@v1", valued("1"))(w)
		late := w.children(w.finish(w.submitApp(from("c2@v2", c.late))).RunID)["App"]
		playing("c3@v3", c.later)(w)

		same(w, "the error", nil, w.records().Write(w.Context(), late))

		same(w, "what runs", "c3@v3", w.whatRuns("App"))
	}
}

func TestARecordThatCannotBeWrittenOnlyWarns(t *testing.T) {
	w := newWorld(t)
	playing("c1", valued("1"))(w)
	w.put(recordKey, object{"version": 99})

	h := w.succeeded(w.finish(w.submitApp(from("c2", valued("2")))))

	warned := slices.ContainsFunc(w.children(h.RunID)["App"].Diagnostics, func(d diag.Diagnostic) bool { return d.Code == "record_outdated" })
	same(w, "whether the run has warned", true, warned)
	same(w, "whether the newer format is kept", true, strings.Contains(w.objects.Bodies("")[recordKey], "99"))
}

func TestADeployReplacesADamagedRecord(t *testing.T) {
	w := newWorld(t)
	playing("c1", valued("1"))(w)
	w.put(recordKey, object{"has": "no source"})
	same(w, "what runs by a damaged record", "", w.whatRuns("App"))

	playing("c2", valued("1"))(w)

	same(w, "what runs", "c2", w.whatRuns("App"))
}
