//go:build emulators

package endtoend

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// chains returns an assembly of one stack with "length" layers of "width" queues. Each queue depends on two queues in the previous layer,
// so the layers are created one after another.
func chains(t *testing.T, stack string, length, width int) *assembly.Assembly {
	t.Helper()
	var resources []string
	for i := range length {
		for j := range width {
			after := ""
			if i > 0 {
				after = fmt.Sprintf(`,"DependsOn":["Q%dx%d","Q%[1]dx%[3]d"]`, i-1, j, (j+1)%width)
			}
			resources = append(resources, fmt.Sprintf(`"Q%dx%d":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"%s-%d-%d"}%s}`, i, j, stack, i, j, after))
		}
	}
	return assemblyFromTemplate(t, stack, `{"Resources":{`+strings.Join(resources, ",")+`}}`)
}

// assemblyFromTemplate returns an assembly of one stack with the given template.
func assemblyFromTemplate(t *testing.T, stack, template string) *assembly.Assembly {
	t.Helper()
	asm, err := assembly.Read(assemblyDir(t, stack, template))
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

// assemblyDir writes an assembly of one stack, and returns its directory.
func assemblyDir(t *testing.T, stack, template string) string {
	t.Helper()
	dir := t.TempDir()
	for name, body := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: stack, Template: "template.json"}),
		"template.json": template,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAnExecutionThatIsStoppedInAWaveIsRecoveredAndNothingIsLost(t *testing.T) {
	w := newWorld(t)
	stack := "Chains" + randomHex(3)
	asm := chains(t, stack, 4, 6)
	before := w.inventory()
	root := w.submit(asm, run.Submission{Command: runlog.CommandDeploy})

	// Wait for the second wave of the stack's run, when some of its queues exist.
	var child runlog.Header
	w.until("the second wave has begun", func(ctx context.Context) (bool, error) {
		list, err := w.plane.Engine.Log.ListRuns(ctx, runlog.Filter{Root: root.RunID})
		for _, h := range list {
			if h.Stack.Name == stack {
				child = h
			}
		}
		return child.Waves >= 2, err
	})
	arn := w.descriptor.Execution(child.Execution)
	if _, err := w.machines.StopExecution(t.Context(), &sfn.StopExecutionInput{ExecutionArn: &arn, Error: aws.String("Test.Stopped"), Cause: aws.String("in a wave")}); err != nil {
		t.Fatal(err)
	}
	x, err := w.machines.DescribeExecution(t.Context(), &sfn.DescribeExecutionInput{ExecutionArn: &arn})
	if err != nil || x.Status != types.ExecutionStatusAborted {
		t.Fatalf("the execution is %s, %v", x.Status, err)
	}

	// The janitor (the Lambda function that cleans up after stopped runs) must now end the run. The test does not invoke it. EventBridge
	// starts a state machine, which does.
	child = w.wait(child.RunID)
	if child.Result != runlog.ResultFailed {
		t.Errorf("the stopped run ended as %s", child.Result)
	}
	if h := w.wait(root.RunID); h.Result != runlog.ResultFailed {
		t.Errorf("the deployment ended as %s", h.Result)
	}
	w.wantUnlocked(stack)
	rec := w.stackState(stack)
	if rec == nil || len(rec.Resources) == 0 || len(rec.Resources) == 24 {
		t.Fatalf("it was not stopped in a wave: %+v", rec)
	}
	w.wantLiveMatchesState(rec)
	recorded := map[string]bool{}
	for _, r := range rec.Resources {
		recorded["queue "+r.PhysicalID] = true
	}
	for _, d := range difference(before, w.inventory()) {
		if name, more := strings.CutPrefix(d, "+ "); !more || !recorded[name] {
			t.Errorf("not in the record: %s", d)
		}
	}

	// The next deploy continues where the stopped one ended, and creates nothing twice.
	h := w.run(asm, run.Submission{Command: runlog.CommandDeploy}, runlog.ResultSucceeded)
	if made := len(rec.Resources) + h.Counts.Created; made != 24 {
		t.Errorf("%d queues were recorded and %d made after that, of 24", len(rec.Resources), h.Counts.Created)
	}
	w.wantLiveMatchesState(w.stackState(stack))
	w.run(asm, run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)
	if d := difference(before, w.inventory()); len(d) > 0 {
		t.Errorf("the destroy leaves (-before +after):\n%s", strings.Join(d, "\n"))
	}
}
