package run_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// executionName has the parts of an execution's name: its subject, the decision of a successor, the secret, the command and the run's ID.
var executionName = regexp.MustCompile(`^(.+?)(-\d{1,11})?(-[0-9a-f]{12})?-(deploy|approve|cancel)-\d{8}T\d{9}Z-[0-9a-f]{8}$`)

// console is what an operator sees of some executions in the Step Functions console.
type console struct {
	// rows has the subject and the status of each deploy's execution, and the cause of a failure. Equal rows are listed once.
	rows []string
	// histories has the events of those executions, as JSON.
	histories string
}

// consoleAfter returns what the console shows of the executions that a function starts. It reads nothing but Step Functions.
func (c *company) consoleAfter(do func()) (shown console) {
	c.Helper()
	list := func() []asl.Execution {
		return must(c.x.Store.List(c.Context(), asl.Query{Machine: hostedMachines + "run"}))(c)
	}
	before := list()
	do()
	time.Sleep(time.Hour)
	for _, x := range list() {
		name := executionName.FindStringSubmatch(x.Name)
		if name == nil {
			c.Fatalf("an execution has the name %s", x.Name)
		}
		if name[4] != "deploy" || slices.ContainsFunc(before, func(old asl.Execution) bool { return old.ARN == x.ARN }) {
			continue
		}
		if x.Status == asl.StatusFailed {
			equal(c, "Slipway.RunFailed", x.Error, "the error: %v")
		}
		cause, _, _ := strings.Cut(x.Cause, ". Run slipway diagnose ")
		shown.rows = append(shown.rows, strings.TrimSpace(name[1]+" "+string(x.Status)+" "+cause))
		shown.histories += strings.ReplaceAll(string(encoded(must(c.x.Store.History(c.Context(), x.ARN, 0))(c))), `\"`, `"`)
	}
	slices.Sort(shown.rows)
	shown.rows = slices.Compact(shown.rows)
	return shown
}

func TestTheExecutionsTellWhatWasDeployedAndWhyItFailed(t *testing.T) {
	const value = "a-value-of-the-template"
	const failure = "FAILED failed: stack web, resource Bad, InvalidParameter"
	broken := resources(object{"A": showing(value), "Bad": showing(ref("A"))})
	deployAll := func(c *company, templates map[string]object) {
		asm := c.synthesize(templates)
		must(c.as(admin).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
	}
	waitingDeploy := func(c *company) string { return c.waiting(c.requestDeploy(ann, "web", two(value))).RunID }
	long := strings.Repeat("Long", 30)
	for name, test := range map[string]struct {
		do   func(c *company)
		rows []string
		// history has texts that the histories must contain.
		history []string
	}{
		"a deploy names each resource, also in a chain": {
			func(c *company) {
				c.requestDeploy(admin, "web", resources(object{"A": showing(value), "B": showing(ref("A"))}))
			},
			[]string{"web SUCCEEDED"},
			[]string{`"stack":"web"`, `"action":"create","logicalId":"A"`, `"action":"create","logicalId":"B"`, `"before":1`},
		},
		"a deploy that AWS fails": {
			func(c *company) { c.requestDeploy(admin, "web", broken) },
			[]string{"web " + failure},
			[]string{`"action":"create","errorCode":"InvalidParameter","logicalId":"Bad"`, `"action":"delete","logicalId":"A"`},
		},
		"a failure in a successor": {
			func(c *company) {
				c.engine.History = 60
				c.cloud.script("create A", script{takes: 5 * time.Minute})
				c.requestDeploy(admin, "web", broken)
			},
			[]string{"web " + failure},
			[]string{`"successor":"web-`},
		},
		"a failure in one of several stacks": {
			func(c *company) { deployAll(c, map[string]object{"web": broken, "worker": two(value)}) },
			[]string{"web " + failure, "worker " + failure, "worker SUCCEEDED"},
			[]string{`"action":"deploy"`, `"kind":"stack","logicalId":"worker"`},
		},
		"a name that is too long is whole in the history": {
			func(c *company) { c.requestDeploy(admin, long, two(value)) },
			[]string{strings.TrimSuffix(execution.Name(long, runlog.CommandDeploy, someRunID), "-deploy-"+someRunID) + " SUCCEEDED"},
			[]string{`"stack":"` + long + `"`},
		},
		"an upload that an approver rejects": {
			func(c *company) {
				id := c.waiting(c.drop("inbox/ci/app.zip", map[string]object{"web": two(value)}, c.StartExecution)).RunID
				must(c.review(olivia, id, approval.Reject))(c)
			},
			[]string{"inbox_ci FAILED rejected: stack web"}, nil,
		},
		"an approval that expires": {
			func(c *company) { waitingDeploy(c) },
			[]string{"web FAILED refused: stack web, approval_expired"}, nil,
		},
		"a plan that is stale": {
			func(c *company) {
				template := one("A", showing(ref("Name")))
				template["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
				c.ssm["name"] = "reviewed"
				id := c.waiting(c.requestDeploy(ann, "web", template)).RunID
				c.ssm["name"] = "changed"
				must(c.review(olivia, id, approval.Approve))(c)
			},
			[]string{"web FAILED refused: stack web, stale_plan"}, nil,
		},
		"a cancellation before the deploy": {
			func(c *company) {
				equal(c, nil, c.as(ann).Cancel(c.Context(), waitingDeploy(c), "ann"), "cancelling: %v")
			},
			[]string{"web FAILED cancelled: stack web"}, nil,
		},
		"a cancellation during the deploy, and a deploy that finds the lock": {
			func(c *company) {
				c.cloud.script("create A", script{takes: 5 * time.Minute})
				id := c.requestDeploy(admin, "web", resources(object{"A": showing(value), "B": showing(ref("A"))}))
				time.Sleep(time.Minute)
				c.outcome(c.requestDeploy(admin, "web", two(value)))
				equal(c, nil, c.as(admin).Cancel(c.Context(), id, "admin"), "cancelling: %v")
			},
			[]string{"web FAILED cancelled: stack web", "web FAILED refused: stack web, stack_locked"}, nil,
		},
		"a caller without a rule": {
			func(c *company) { c.requestDeploy(mallory, "web", two(value)) },
			[]string{"web FAILED refused: stack web, not_admitted"}, nil,
		},
		"a plan that is not valid": {
			func(c *company) {
				c.requestDeploy(admin, "web", resources(object{"A": topic(object{"Colour": value})}))
			},
			[]string{"web FAILED refused: stack web, resource A, invalid_property"}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "expires": "30m"}`), func(c *company) {
				c.cloud.script("create Bad", script{fails: func(int) *provider.Error {
					return &provider.Error{Kind: provider.KindInvalid, Code: "InvalidParameter", Message: "can't use " + value}
				}})
				shown := c.consoleAfter(func() { test.do(c) })
				equal(c, strings.Join(test.rows, "\n"), strings.Join(shown.rows, "\n"), "the executions: %v")
				for _, text := range test.history {
					if !strings.Contains(shown.histories, text) {
						c.Errorf("no history has %s", text)
					}
				}
				if strings.Contains(shown.histories, value) {
					c.Error("a history has a value")
				}
			})
		})
	}
}

const someRunID = "20260102T030405006Z-0123abcd"

func TestTheControlPlanesOwnRunsHaveSecretNamesWithTheirStack(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		req := must(c.engine.Request(c.Context(), c.succeeds(c.requestDeploy(ann, "web", two("a"))).RunID))(c)
		req.RunID = run.NewRunID(time.Now())
		name := executionName.FindStringSubmatch(must(c.engine.Submit(c.Context(), req))(c).Execution)
		if name == nil || name[1] != "web" || name[3] == "" {
			c.Errorf("the name has the parts %q, want the stack and a secret", name)
		}
		equal(c, "", c.header(req.RunID).Execution, "the name that callers can read before the start: %v")
	})
}

func TestAClientNamesAnExecutionAfterItsStack(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		starter, other := c.as(ann), c.as(bob)
		starter.Console = func(execution string) string { return execution }
		other.Console = starter.Console
		asm := c.synthesize(map[string]object{"web": two("web")})

		id := must(starter.Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)

		want := "web-deploy-" + id
		equal(c, want, c.succeeds(id).Execution, "the execution: %v")
		equal(c, want, starter.Link(id), "the link of the client that has started it: %v")
		equal(c, want, other.Link(id), "the link of another client: %v")
	})
}

func TestAnExecutionCannotBeNamedAfterAnotherStack(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		c.succeeds(c.requestDeploy(ann, "web", two("a")))
		for _, subject := range []string{"toy", "inbox_ci"} {
			id := run.NewRunID(time.Now())
			x := execution.Upload{RunID: id, Command: runlog.CommandDestroy, Upload: execution.UploadRef{Key: admission.SubmissionKey(ann, id)}, Subject: subject}
			c.bucket.Store(x.Upload.Key, encoded(object{"version": 1, "runId": id, "command": "destroy", "protocol": descriptor.Protocol, "stacks": []any{object{"id": "web", "name": "web"}}}))
			c.startByHand(x.Name(), x)
			c.fails(id, "a stack that the upload does not select")
		}
		if c.stateOf("web") == "" {
			c.Error("the stack was destroyed")
		}
	})
}

func TestARunIsAdmittedUnderOneNameOnly(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		asm := c.synthesize(map[string]object{"db": two("a"), "web": two("a")})
		submitted := must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
		dropped := c.drop("inbox/ci/app.zip", map[string]object{"api": two("a")}, c.StartExecution)
		for id, key := range map[string]string{submitted: admission.SubmissionKey(ann, submitted), dropped: "inbox/ci/app.zip"} {
			admitted := c.waiting(id).Execution
			shown := c.consoleAfter(func() {
				for _, subject := range []string{"", "db"} {
					x := execution.Upload{RunID: id, Command: runlog.CommandDeploy, Upload: execution.UploadRef{Key: key}, Subject: subject}
					c.startByHand(x.Name(), x)
				}
			})
			if len(shown.rows) != 2 || slices.ContainsFunc(shown.rows, func(row string) bool { return !strings.Contains(row, " FAILED refused: ") }) {
				c.Errorf("the other executions are %q, want both refused", shown.rows)
			}
			must(c.review(olivia, id, approval.Approve))(c)
			equal(c, admitted, c.succeeds(id).Execution, "the run's execution: %v")
		}
	})
}
