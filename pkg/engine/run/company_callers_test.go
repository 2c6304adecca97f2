package run_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const prodOnly = "prod-only-value"

// submitByHand uploads a submission as a caller can write it, starts its execution, and waits for the run.
func (c *company) submitByHand(who string, command runlog.Command, fields object) runlog.Header {
	c.Helper()
	id := run.NewRunID(time.Now())
	submission := object{"version": 1, "runId": id, "command": command, "protocol": descriptor.Protocol}
	maps.Copy(submission, fields)
	x := execution.Upload{RunID: id, Command: command, Upload: execution.UploadRef{Key: admission.SubmissionKey(who, id)}}
	c.bucket.Store(x.Upload.Key, encoded(submission))
	c.startByHand(x.Name(), json.RawMessage(must(x.Input())(c)))
	return c.header(id)
}

// startByHand starts an execution as any caller can, and waits for its end.
func (c *company) startByHand(name string, input any) {
	c.Helper()
	equal(c, nil, c.StartExecution(c.Context(), name, encoded(input)), "starting an execution: %v")
	must(c.x.Wait(c.Context(), hostedExecutions+name))(c)
}

// readable returns everything that a caller may read: its own prefix of the uploads, and all headers and events.
func (c *company) readable(who string) string {
	var all bytes.Buffer
	for _, key := range c.bucket.Keys() {
		body, _ := c.bucket.Body(key)
		if strings.HasPrefix(key, "uploads/"+who+"/") {
			all.Write(body)
		}
	}
	for _, h := range must(c.log.ListRuns(c.Context(), runlog.Filter{}))(c) {
		all.Write(encoded([]any{h, must(c.log.Events(c.Context(), h.RunID, ""))(c)}))
	}
	return all.String() + base64Decoded(all.String())
}

// base64Decoded decodes the state in the reports of state-pull.
func base64Decoded(text string) (decoded string) {
	for _, match := range regexp.MustCompile(`"record":"([^"]+)"`).FindAllStringSubmatch(text, -1) {
		body, _ := base64.StdEncoding.DecodeString(match[1])
		decoded += string(body)
	}
	return decoded
}

// Each caller submits each command for the stack prod. It names prod openly, and also hides it in the input of a run for its own stack.
func TestNobodyReadsOrChangesWhatItsRuleDoesNotCover(t *testing.T) {
	commands := append(commands.Names(), runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback, runlog.CommandPlan,
		runlog.CommandCancel, tasks.Approve, tasks.StateList, tasks.StackView, tasks.Audit)
	all := string(encoded(admission.Open().Rules[0].Commands))
	rules := map[string]string{
		"AIDANORULE":       ``,
		"AIDAOTHERSTACK":   `"stacks": ["toy"], "options": ["*"], "commands": ` + all,
		"AIDAOTHERACCOUNT": `"stacks": ["*"], "accounts": ["222222222222"], "options": ["*"], "commands": ` + all,
		"AIDAOTHERREGION":  `"stacks": ["*"], "regions": ["us-*"], "options": ["*"], "commands": ` + all,
		"AIDAAPPROVER":     `"stacks": ["toy", "prod"], "commands": ["approve"]`,
	}
	policy := `{"version": 1, "rules": [{"principals": ["AIDAADMIN"], "stacks": ["*"], "commands": ` + all + `},
		{"principals": ["AROADEV:*"], "stacks": ["prod"], "approval": {"by": ["AROAOPS:*"]}}`
	for who, rule := range rules {
		if rule != "" {
			policy += `, {"principals": ["` + who + `"], ` + rule + `}`
		}
	}
	inCompany(t, 1000, policy+"]}", func(c *company) {
		c.succeeds(c.requestDeploy(admin, "prod", two(prodOnly)))
		pending := c.requestDeploy(ann, "prod", two(prodOnly+"-next"))
		c.waiting(pending)
		before := c.stateOf("prod")
		for who := range rules {
			for _, stack := range []string{"prod", "toy"} {
				asm := c.synthesize(map[string]object{stack: two("theirs")})
				pack := must(upload.Gather(c.Context(), asm, asm.Stacks))(c)
				must(c.as(who).Uploads.Upload(c.Context(), admission.ArchiveKey(who, pack.Digest), pack, nil))(c)
				for _, command := range commands {
					h := c.submitByHand(who, command, object{
						"of": "deploy", "assembly": pack.Digest, "stacks": []any{object{"id": stack, "name": stack}},
						"run": pending, "decision": object{"verdict": "approve"}, "options": object{"task": object{"input": object{"stack": "prod"}}},
						"view": object{"subject": "details", "stacks": []any{stackRef("prod")}},
					})
					public := command == tasks.StateList || command == tasks.Audit || command == tasks.StackView && who == "AIDAAPPROVER"
					if stack == "prod" && !public && h.Result != runlog.ResultFailed {
						c.Errorf("%s's %s of prod has ended as %s", who, command, h.Result)
					}
				}
			}
			if strings.Contains(c.readable(who), prodOnly) {
				c.Errorf("%s can read a value of prod", who)
			}
			listed := must(c.as(who).Capabilities().Queries.Stacks(c.Context()))(c).Stacks
			equal(c, who == "AIDAAPPROVER", slices.ContainsFunc(listed, func(e stacklist.Entry) bool { return e.Stack == "prod" }), who+" lists prod: %v")
		}
		equal(c, before, c.stateOf("prod"), "the state of prod: %v")
		c.waiting(pending)

		c.succeeds(c.request(admin, "prod", nil, taskOf(tasks.StatePull, tasks.PullInput{Stack: "prod"})))
		if !strings.Contains(c.readable(admin), prodOnly) {
			c.Error("the test does not find a value even where it may be read")
		}
	})
}

// Whatever a caller submits beside it, a rule's approval is needed for each command that changes something.
func TestNoSubmissionAvoidsADemandedApproval(t *testing.T) {
	inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "expires": "1m"}`), func(c *company) {
		deployed := c.succeeds(c.requestDeploy(admin, "web", two("old")))
		before := c.stateOf("web")
		web := []any{object{"id": "web", "name": "web"}}
		for _, more := range []object{
			{}, {"of": "plan"}, {"planRun": deployed.RunID}, {"protocol": 0}, {"decision": object{"verdict": "approve"}},
			{"options": object{"lenient": true}}, {"options": object{"assetsOnly": true}}, {"options": object{"task": object{"dryRun": true}}},
		} {
			more["stacks"] = web
			if h := c.submitByHand(ann, runlog.CommandDestroy, more); h.Result != runlog.ResultFailed {
				c.Errorf("a destroy with %s has ended as %s", encoded(more), h.Result)
			}
		}
		equal(c, before, c.stateOf("web"), "the state: %v")
	})
}

func TestACallerCannotPoseAsTheTrigger(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		const key = "inbox/ci/app.zip"
		app := func(name string) map[string]object { return map[string]object{"web": two(name)} }
		first := c.drop(key, app("first"), c.StartExecution)
		c.succeeds(first)
		old := must(c.engine.Request(c.Context(), first))(c).Upload.Version
		c.succeeds(c.drop(key, app("second"), c.StartExecution))
		for _, ref := range []execution.UploadRef{{Key: key, Version: "none", Sequencer: "FFFFFFFFFFFFFFFFFF"}, {Key: key, Version: old}} {
			x := execution.Upload{RunID: run.NewRunID(time.Now()), Command: runlog.CommandDeploy, Upload: ref}
			c.startByHand(x.Name(), x)
			if h := c.fails(x.RunID, "not announced"); h.Audit != nil || strings.Contains(h.Owner, "inbox") {
				c.Errorf("the run is attributed to %q and %+v", h.Owner, h.Audit)
			}
		}
		c.succeeds(c.drop(key, app("third"), c.StartExecution))
	})
}

// While a deployment waits, a caller takes every run ID and execution name that it could compute in release 0.2.0.
func TestACallerCannotPoseAsASuccessorOrAnotherRun(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		c.engine.History = 60 // every run needs successors
		c.cloud.script("create A", script{takes: 5 * time.Minute})
		id := c.requestDeploy(ann, "web", resources(object{"A": topic(object{}), "B": showing(ref("A"))}))
		c.waiting(id)
		guessed := runstore.ChildRunID(id, "web", stackRef("web"))
		x := execution.Upload{RunID: guessed, Command: runlog.CommandDeploy, Upload: execution.UploadRef{Key: admission.SubmissionKey(mallory, guessed)}}
		c.startByHand(x.Name(), x)
		pose := func(subject, runID string) {
			for n := range 12 {
				c.startByHand(execution.Name(fmt.Sprint(subject, "-", n), runlog.CommandDeploy, runID), object{"runId": runID, "decision": 999})
			}
			c.startByHand(execution.Name(subject+"x", runlog.CommandDeploy, runID), object{"runId": runID})
			other := execution.Upload{RunID: runID, Command: runlog.CommandDestroy, Upload: x.Upload}
			c.startByHand(other.Name(), other)
		}
		pose("deployment", id)
		pose("web", id)
		c.waiting(id)

		var once sync.Once
		c.beforeInvocations(func(call string) error {
			if strings.Contains(call, `"action":"next"`) && strings.Contains(call, `"execution":"web-deploy-`+id) {
				once.Do(func() { // the stack's run exists, and its execution does not
					child := c.children(id)["web"]
					equal(c, "", child.Execution, "the name of an execution that has not started: %v")
					c.startByHand(execution.Name("web", runlog.CommandDeploy, child.RunID), object{"runId": child.RunID, "decision": 999})
					pose("web", child.RunID)
				})
			}
			return nil
		})
		must(c.review(olivia, id, approval.Approve))(c)
		equal(c, 2, c.succeeds(id).Counts.Created, "created: %v")
	})
}
