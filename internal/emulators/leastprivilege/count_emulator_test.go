//go:build emulators

package leastprivilege

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// countsFile is the file from which infra/cost computes its estimates.
const countsFile = "../../../infra/testdata/counts.json"

// counted is the usage of one deploy.
type counted struct {
	What        string         `json:"what"`
	Resources   int            `json:"resources"`
	Executions  int            `json:"executions"`
	Transitions int            `json:"transitions"` // state transitions, summed over all executions
	Looks       int            `json:"looks"`       // how often the parent run polled for the end of a stack's run
	Invocations map[string]int `json:"invocations"` // Lambda invocations, by function name
	Requests    map[string]int `json:"requests"`    // by IAM action, including the requests of the client that starts the deploy
}

// queues returns an app of one stack with n independent queues.
func queues(n int, timeout string) map[string]string {
	var resources []string
	for i := range n {
		resources = append(resources, fmt.Sprintf(`"Q%d":{"Type":"AWS::SQS::Queue","Properties":{"VisibilityTimeout":%s}}`, i, timeout))
	}
	return map[string]string{
		"manifest.json":      testfiles.Manifest(testfiles.Stack{ID: "many", Template: "many.template.json"}),
		"many.template.json": `{"Resources":{` + strings.Join(resources, ",") + `}}`,
	}
}

// count counts the transitions, invocations and requests of two deploys: a first deploy of 50 resources, and a deploy without changes. The
// emulated services respond immediately. On AWS, each poll of a slow resource would add a transition.
func (w *world) count() {
	w.Helper()
	w.rules(`,"roles":[{"arn":"` + role + `"}]`)
	var got []counted
	for _, what := range []string{"first deploy", "deploy without changes"} {
		w.recorder = &calls.Recorder{Next: w.router, Principals: w.recorder.Principals, Place: w.recorder.Place}
		// Use the real clock. With a faster one, batches of operations (waves) would time out on a busy machine, which would add batches and
		// change the counts.
		w.connect(clock.Real{})
		w.want(w.byCaller(runlog.CommandDeploy, "", w.synthesized(queues(50, "30")), nil), runlog.ResultSucceeded, what)
		c := counted{What: what, Resources: 50, Invocations: w.invocations, Requests: w.recorder.Times()}
		runs, err := w.planes["planner"].Engine.Log.ListRuns(w.Context(), runlog.Filter{})
		w.must(err)
		for _, h := range runs {
			history, err := w.executor.Store.History(w.Context(), executions+h.Execution, 0)
			if err != nil || h.Inline {
				// Skip the runs of the previous deploy. Also skip a stack's run if it shares the Step Functions execution of the whole deployment,
				// so that the execution is not counted twice.
				continue
			}
			c.Executions++
			for _, e := range history {
				if strings.HasSuffix(string(e.Type), "StateEntered") {
					c.Transitions++
				}
				if e.StateEntered != nil && e.StateEntered.Name == "Wait for the end of a stack" {
					c.Looks++
				}
			}
		}
		got = append(got, c)
	}
	if os.Getenv("SLIPWAY_RECORD_CALLS") != "" {
		b, err := json.MarshalIndent(got, "", "  ")
		w.must(err)
		w.must(os.WriteFile(countsFile, append(b, '\n'), 0o644))
		return
	}
	b, err := os.ReadFile(countsFile)
	w.must(err)
	var known []counted
	w.must(json.Unmarshal(b, &known))
	for i, c := range got {
		// Wait states take no time in this test, so the number of times that a deploy polls its stacks varies. Each poll adds three state
		// transitions and two invocations of the Lambda function named planner. So compare only the counts that don't vary. The rest method
		// returns a count of transitions that does not depend on the polls.
		if c.rest() != known[i].rest() || c.Executions != known[i].Executions || c.Invocations["provisioner"] != known[i].Invocations["provisioner"] {
			w.Errorf("%s takes %d transitions and %v invocations; infra/testdata/counts.json says %d and %v", c.What, c.Transitions, c.Invocations, known[i].Transitions, known[i].Invocations)
		}
	}
}

func (c counted) rest() int { return c.Transitions - 3*(c.Invocations["planner"]-c.Looks) }
