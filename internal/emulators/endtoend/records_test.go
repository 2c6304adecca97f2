//go:build emulators

package endtoend

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestDriftAndStateCommandsWorkOnTheControlPlaneAndDirectly(t *testing.T) {
	w := newWorld(t)
	for mode, flags := range map[string][]string{"plane": nil, "direct": {"--direct", "--state-bucket", w.descriptor.StateBucket}} {
		const hush = "mArKeRx7Qz"
		stack, u := "Kept"+randomHex(3), userOf(t, w.prefix)
		asm := assemblyFromTemplate(t, stack, `{"Parameters":{"Word":{"Type":"String","NoEcho":true}},"Resources":{
			"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"DelaySeconds":1,"Tags":[{"Key":"word","Value":{"Ref":"Word"}}]}},
			"Files":{"Type":"AWS::S3::Bucket"}}}`)
		does := func(command string, want int, says string) []byte {
			t.Helper()
			return u.wantOutput(t, append(strings.Fields(strings.NewReplacer("STACK", stack, "APP", "--app "+asm.Dir).Replace(command)), flags...), want, says, hush)
		}
		meddle := func() {
			in := &sqs.SetQueueAttributesInput{QueueUrl: &w.stackState(stack).Resources["Jobs"].PhysicalID, Attributes: map[string]string{"DelaySeconds": "7"}}
			if _, err := sqs.NewFromConfig(w.cfg).SetQueueAttributes(t.Context(), in); err != nil {
				t.Fatal(err)
			}
		}
		does("deploy APP --yes --on-drift fail --parameters Word="+hush, 0, "2 created")
		meddle()
		does("drift APP --all", 1, "1 in sync, 1 modified")
		if mode == "plane" {
			does("drift STACK --revert --yes", 1, "allows drift-revert")
			w.allowTasks()
			w.runScheduledDriftCheck(stack)
		}
		does("drift STACK --revert --yes", 0, "1 reverted")
		does("events STACK --json", 0, "RESOURCE_DRIFTED")
		meddle()
		does("drift STACK --accept --yes", 0, "1 accepted")
		does("scrub APP --dry-run --fail", 0, "nothing to change")
		if err := os.WriteFile(filepath.Join(u.dir, "record.json"), does("state pull STACK", 0, "***"), 0o600); err != nil {
			t.Fatal(err)
		}
		does("state mv STACK Files Moved --yes", 0, "to Moved")
		does("state rm STACK Moved --yes", 0, "forget")
		does("state push STACK record.json --yes", 1, "changed since")
		does("state push STACK record.json --yes --force", 0, "Files")
		does("deploy APP --yes --on-drift fail", 0, "2 unchanged")
		does("destroy APP --yes", 0, "2 deleted")
		does("events prune STACK --keep 1 --yes", 0, "those of 1 are kept")
		does("events prune STACK --all --dry-run", 0, "of 1 run are deleted")
		w.wantUnlocked(stack)
	}
}

// wantOutput runs a command and checks its exit code. The output must contain the given text, and must not contain the given secret.
func (u user) wantOutput(t *testing.T, args []string, want int, text, secret string) []byte {
	t.Helper()
	out, stderr, code := u.run(t, args...)
	if all := string(out) + string(stderr); code != want || !strings.Contains(all, text) || strings.Contains(all, secret) {
		t.Fatalf("%v has ended with %d, want %d, %q and no secret:\n%s", args, code, want, text, all)
	}
	return out
}

// allowTasks changes the admission policy (the file that says who may run which commands), so that callers may run all commands that
// inspect or edit state. The change lasts until the next test replaces the policy.
func (w *world) allowTasks() {
	commands, _ := json.Marshal(commands.Names())
	body := bytes.Replace(policy(w.descriptor, w.prefix), []byte(`"drift"`), bytes.Trim(commands, "[]"), 1)
	if _, err := w.plane.Engine.Objects.Put(w.Context(), layout.PolicyKey, body, objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
}

// runScheduledDriftCheck invokes the janitor (the Lambda function for scheduled work) with the event that starts a drift check. It checks
// that the final response of the planner Lambda function reports one drifted resource.
func (w *world) runScheduledDriftCheck(stack string) {
	var answer struct {
		Started []string
		Drifted int
	}
	invoke := func(function, payload string) {
		out, err := lambda.NewFromConfig(w.cfg).Invoke(w.Context(), &lambda.InvokeInput{FunctionName: aws.String(w.name(function)), Payload: []byte(payload)})
		if err != nil {
			w.Fatal(err)
		}
		if out.FunctionError != nil || json.Unmarshal(out.Payload, &answer) != nil {
			w.Fatalf("%s: got %s, want a JSON response without a function error", payload, out.Payload)
		}
	}
	for _, action := range []string{"gc", "drift", "drift"} {
		invoke("janitor", `{"action":"`+action+`"}`)
	}
	for _, id := range answer.Started {
		h := w.wait(id)
		if slices.ContainsFunc(w.runs(id), func(h runlog.Header) bool { return h.Stack.Name == stack }) {
			invoke("planner", fmt.Sprintf(`{"action":"close","proceed":true,"runId":%q,"execution":%q}`, id, h.Execution))
		}
	}
	if answer.Drifted != 1 {
		w.Errorf("the schedule has come to %+v", answer)
	}
}
