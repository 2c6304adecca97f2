//go:build emulators

package endtoend

import (
	"encoding/json"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// costsVariable is the environment variable with the path of a file to which the measured usage is written, as JSON.
const costsVariable = "SLIPWAY_TEST_COSTS"

// cost is the billable usage of a deploy. Durations are measured locally, against the emulator.
type cost struct {
	Resources  int `json:"resources"`
	Executions int `json:"executions"`
	// Transitions is the number of Step Functions state transitions, including those inside Map states.
	Transitions int `json:"stateTransitions"`
	// Waits is the number of times that a Step Functions execution waited for running operations. Each wait costs three state transitions
	// ("Wait", "Plan next wave", "What next") and one invocation of the Lambda function named planner. On the emulator, each wait lasts a
	// tenth as long as on AWS, so there are more of them.
	Waits     int              `json:"waits"`
	Functions map[string]*used `json:"functions"`
	// Calls counts the functions' AWS calls, by service and operation.
	Calls map[string]map[string]int `json:"calls"`
	// BytesRead is the total size of the responses to the Lambda functions' AWS calls, by service.
	BytesRead map[string]int `json:"bytesRead"`
}

type used struct {
	Invocations int     `json:"invocations"`
	Cold        int     `json:"coldStarts"`
	MemoryMB    int     `json:"memoryMb"`
	DurationMS  float64 `json:"durationMs"`
	// GBSeconds is the billed compute. Each invocation is rounded up to a millisecond, and includes its cold start.
	GBSeconds float64 `json:"gbSeconds"`
}

// TestWhatADeployUses measures and prints a deploy's billable usage, for the documentation.
func TestWhatADeployUses(t *testing.T) {
	w := newWorld(t)
	counted := map[string]cost{}
	wide := chains(t, "Hundred"+randomHex(3), 10, 10)
	for _, c := range []struct {
		name     string
		assembly *assembly.Assembly
	}{
		{"guestbook", guestbook(t)},
		{"100 queues in 10 layers", wide},
	} {
		w.checkAndResetCalls()
		h := w.run(c.assembly, run.Submission{Command: runlog.CommandDeploy}, runlog.ResultSucceeded)
		counted[c.name] = w.count(h)
		w.run(c.assembly, run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)
	}
	text, err := json.MarshalIndent(counted, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s", text)
	if file := os.Getenv(costsVariable); file != "" {
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range counted {
		// Check that the counts are plausible. A deploy takes at least one transition and one DynamoDB transaction per resource.
		if c.Transitions < c.Resources || c.Functions["provisioner"] == nil || c.Calls["dynamodb"]["TransactWriteItems"] < c.Resources {
			t.Errorf("%s: these are no counts of a deploy: %+v", name, c)
		}
	}
}

// count computes the billable usage of a deploy. It uses the recorded Lambda invocations and AWS calls, and the histories of the Step
// Functions executions.
func (w *world) count(root runlog.Header) cost {
	w.Helper()
	c := cost{Resources: root.Counts.Created, Functions: map[string]*used{}, Calls: map[string]map[string]int{}, BytesRead: map[string]int{}}
	for _, h := range w.runs(root.RunID) {
		if h.Inline {
			// This stack's run has no Step Functions execution of its own. In a deploy of a single stack, it uses the execution of its
			// parent run, which must not be counted twice.
			continue
		}
		c.Executions++
		transitions, waits := w.transitions(w.descriptor.Execution(h.Execution))
		c.Transitions, c.Waits = c.Transitions+transitions, c.Waits+waits
	}
	book := w.bridgeLog()
	functions := lambda.NewFromConfig(w.cfg)
	for _, i := range book.Invocations {
		name := strings.TrimPrefix(i.Function, w.prefix+"-")
		if name == i.Function || name == "janitor" {
			continue // The janitor (the cleanup function) runs every five minutes, so it is not part of a deploy's cost.
		}
		u := c.Functions[name]
		if u == nil {
			out, err := functions.GetFunctionConfiguration(w.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: aws.String(i.Function)})
			if err != nil {
				w.Fatal(err)
			}
			u = &used{MemoryMB: int(aws.ToInt32(out.MemorySize))}
			c.Functions[name] = u
		}
		u.Invocations++
		if i.Cold {
			u.Cold++
		}
		u.DurationMS = math.Round(10*(u.DurationMS+i.DurationMS)) / 10
		u.GBSeconds = math.Round(1e4*(u.GBSeconds+math.Ceil(i.DurationMS+i.InitMS)/1000*float64(u.MemoryMB)/1024)) / 1e4
	}
	for _, call := range book.Calls {
		if call.Function == w.name("janitor") || !strings.HasPrefix(call.Function, w.prefix) {
			continue
		}
		if c.Calls[call.Service] == nil {
			c.Calls[call.Service] = map[string]int{}
		}
		operation := call.Operation
		if strings.Contains(operation, "/") {
			// Count all operations that are named by a URL path under one key, because their services don't charge per call.
			operation = "REST"
		}
		c.Calls[call.Service][operation]++
		c.BytesRead[call.Service] += call.Received
	}
	return c
}

// transitions counts the state transitions of a Step Functions execution. The emulator's history omits the states inside a Map and shows
// only their tasks. Each Map item is therefore counted as two transitions: a Choice and a Task.
func (w *world) transitions(arn string) (n, waits int) {
	w.Helper()
	entered, tasks, scheduled := 0, 0, 0
	for pages := sfn.NewGetExecutionHistoryPaginator(w.machines, &sfn.GetExecutionHistoryInput{ExecutionArn: &arn}); pages.HasMorePages(); {
		page, err := pages.NextPage(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		for _, e := range page.Events {
			if e.StateEnteredEventDetails != nil {
				entered++
			}
			switch e.Type {
			case types.HistoryEventTypeWaitStateEntered:
				waits++
			case types.HistoryEventTypeTaskStateEntered:
				tasks++
			case types.HistoryEventTypeTaskScheduled:
				scheduled++
			}
		}
	}
	return entered + 2*(scheduled-tasks), waits
}
