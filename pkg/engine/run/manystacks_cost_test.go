package run_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// traffic is what an engine has read from its stores.
type traffic struct {
	mu sync.Mutex
	// gets counts the reads of each object, and bytes is their total size. A read of all operations of a run counts them in operations.
	gets              map[string]int
	bytes, operations int
}

// measure counts the reads of the world's engine from now on. Call it only between runs.
func (w *world) measure() *traffic {
	seen := &traffic{gets: map[string]int{}}
	w.base.Intercept = func(c intercept.Call, do func() error) error {
		size, operations := 0, 0
		switch c.Name {
		case "get":
			obj, _ := w.objects.Get(w.Context(), c.Of) // An absent object has no bytes.
			size = len(obj.Body)
		case "ops":
			ops, _ := w.log.Ops(w.Context(), c.Run)
			operations = len(ops)
		}
		seen.mu.Lock()
		if c.Name == "get" {
			seen.gets[c.Of]++
		}
		seen.bytes += size
		seen.operations += operations
		seen.mu.Unlock()
		return w.faults.call(c, do)
	}
	return seen
}

// planAndRun makes a plan run, and then the run that is bound to it, as the command line does.
func (w *world) planAndRun(a app) runlog.Header {
	w.Helper()
	plan := a
	plan.command, plan.of = runlog.CommandPlan, a.command
	shown := w.finish(w.submitApp(plan))
	w.succeeded(shown)
	a.planRun = shown.RunID
	return w.finish(w.submitApp(a))
}

// importers is fanOut in a version that changes every reader. From version 3 on, each reader has a policy on a queue that is not in the app,
// so that its run has to search the other stacks under its lock.
func importers(version, readers int) app {
	a := fanOut("1", readers)
	for i := range readers {
		all := a.stacks[i+1].template["Resources"].(object)
		all[fmt.Sprint("V", i)] = showing(fmt.Sprint(version))
		if version >= 3 {
			all[fmt.Sprint("P", i)] = object{"Type": "AWS::SQS::QueuePolicy", "Properties": object{
				"Queues": []any{fmt.Sprintf("https://sqs.%s.amazonaws.com/%s/q%d", region, account, i)}, "PolicyDocument": object{"Statement": []any{}},
			}}
		}
	}
	return a
}

func TestWhatAStackReadsDoesNotDependOnTheNumberOfStacks(t *testing.T) {
	sample.Slow(t)
	const few, many = 8, 32
	steps := []struct {
		name    string
		command runlog.Command
		version int
	}{
		{"new stacks", runlog.CommandDeploy, 1}, {"changed stacks", runlog.CommandDeploy, 2}, {"unchanged stacks", runlog.CommandDeploy, 2},
		{"stacks that fill a slot", runlog.CommandDeploy, 3}, {"a destroy", runlog.CommandDestroy, 3},
	}
	measure := func(readers int) (all []*traffic) {
		w := newWorld(t, readers, " readers")
		for _, s := range steps {
			a := importers(s.version, readers)
			a.command = s.command
			all = append(all, w.measure())
			w.succeeded(w.planAndRun(a))
		}
		return all
	}
	small, large := measure(few), measure(many)
	for i, s := range steps {
		t.Logf("%s: %d and %d bytes, %d and %d operations", s.name, small[i].bytes, large[i].bytes, small[i].operations, large[i].operations)
		if small[i].bytes == 0 || large[i].bytes/many > small[i].bytes/few*5/4 {
			t.Errorf("%s: each of %d stacks reads %d bytes, and each of %d reads %d", s.name, few, small[i].bytes/few, many, large[i].bytes/many)
		}
		if large[i].operations/many > small[i].operations/few+2 {
			t.Errorf("%s: %d stacks read %d operations, and %d read %d", s.name, few, small[i].operations, many, large[i].operations)
		}
	}
}

func TestADeploymentPlansAnUnchangedStackOnce(t *testing.T) {
	output := object{"Fn::GetStackOutput": object{"StackName": "Base", "OutputName": "Out"}}
	a := fanOut("1", 2)
	a.stacks[2].template = resources(object{"R1": showing(output), "S": showing(importOf("a")), "T": showing(importOf("out")), "U": showing(importOf("z"))})
	outside := with(one("O", showing("x")), object{"Outputs": object{
		"A": object{"Value": "a", "Export": object{"Name": "a"}}, "Z": object{"Value": "z", "Export": object{"Name": "z"}},
	}})
	w := newWorld(t)
	w.deployAll(appStack{name: "Outside", template: outside})
	w.succeeded(w.finish(w.submitApp(a)))
	executions := len(w.machines)
	seen := w.measure()
	w.succeeded(w.finish(w.submitApp(a)), did(counts{Unchanged: 6}))
	equal(t, executions+1, len(w.machines), "there were %d executions")
	templates := 0
	for key, n := range seen.gets {
		if strings.HasPrefix(key, "slipway/templates/") {
			templates++
			equal(t, 2, n, key+" was read %d times, and not once for the plan and once for the outputs")
		}
	}
	equal(t, len(a.stacks), templates, "%d templates were read")
}

func TestAnUnchangedStackIsPlannedAgainIfItsStateHasChangedSince(t *testing.T) {
	w := newWorld(t)
	a := fanOut("1", 2)
	w.succeeded(w.finish(w.submitApp(a)))
	m := w.submitApp(a)
	w.faults.meanwhile("put slipway/runs/"+m.runID+"/plan.json", func() {
		rec, etag, err := w.states.Load(w.Context(), "Reader1", region)
		if err == nil {
			rec.Resources["R1"].Properties = object{"DisplayName": "theirs"}
			_, err = w.states.Save(w.Context(), rec, etag)
		}
		equal(w, nil, err, "%v")
	})
	w.succeeded(w.finish(m), did(counts{Updated: 1, Unchanged: 2}))
}
