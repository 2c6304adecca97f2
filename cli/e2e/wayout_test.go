package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// This file follows the advice of failed deploys. wayout_moves_test.go follows that of refusals.

// knownFailures returns the tests that follow advice. They also run with twins, and through a control plane.
func knownFailures() map[string]func(*testing.T) {
	return map[string]func(*testing.T){
		"deleted function":    TestTheWayOutOfADeletedFunction,
		"every command":       TestEveryCommandNamesTheSameWayOut,
		"deleted together":    TestTheWayOutNamesWhatWasDeletedTogether,
		"deleted store":       TestADeletedStoreIsRestoredAndImported,
		"restored table":      TestTheNameOfARestoredTableLeadsToItsImport,
		"deleted service":     TestADeletedServiceGetsItsAutoScalingBack,
		"handler":             TestTheWayOutOfAFailedDeleteOfAHandler,
		"failed delete":       TestTheWayOutOfAFailedDeleteElsewhere,
		"resource in use":     TestTheWayOutOfTheRetriesOfADelete,
		"no rollback":         TestTheWayBackFromADeployWithoutARollback,
		"deletion protection": TestTheWayOutOfDeletionProtection,
		"emptied stack":       TestTheWayOutOfAnEmptiedProtectedStack,
	}
}

// agreeing is a user who answers yes to every question.
type agreeing struct{}

func (agreeing) Read(into []byte) (int, error) { return copy(into, "yes\n"), io.EOF }

// typeIn runs a command at a terminal, and adds nothing to it.
func (w groupWorld) typeIn(args ...string) advice.Outcome {
	ctx, interrupt := context.WithCancelCause(w.Context())
	defer interrupt(nil)

	var out bytes.Buffer
	var errs bytes.Buffer
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: endingWatch{&errs, interrupt}}, In: agreeing{}, InTerminal: true},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
			if g.Direct || g.Local != (w.teamEnvironment() == "") {
				return nil, errors.New("the command would leave the user's mode")
			}
			return w.open(ctx, g)
		},
	}
	code := command.Run(ctx, env, args)
	return advice.Outcome{Code: code, Text: out.String() + errs.String()}
}

// endingWatch interrupts a watch after its first deploy.
type endingWatch struct {
	io.Writer
	interrupt context.CancelCauseFunc
}

func (e endingWatch) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("Waiting for a change")) {
		e.interrupt(command.ErrInterrupted)
	}
	return e.Writer.Write(text)
}

// user returns somebody who deploys the app with a command.
func (w groupWorld) user(deploy string) *advice.User {
	return &advice.User{
		Run:    w.typeIn,
		Deploy: func() advice.Outcome { return w.onApp(deploy) },
		Stores: w.stores,
		Twins:  w.twinStates,
		Acts:   map[string]func(){},
	}
}

func (w groupWorld) onApp(command string) advice.Outcome {
	text, code := w.execute(append(strings.Fields(command), "--app", w.app)...)
	return advice.Outcome{Code: code, Text: text}
}

func (w groupWorld) stores() []string {
	stores, err := advice.Stores(w.Context(), w.plane)
	if err != nil {
		w.Fatal(err)
	}
	return slices.Sorted(slices.Values(stores))
}

// getOut expects the user's deploy to fail with some words, and follows its advice.
func (w groupWorld) getOut(u *advice.User, words ...string) {
	w.Helper()
	w.follow(u, u.Deploy(), words...)
}

// follow expects a command to have failed with some words, and follows its advice. A text that begins with "!" must not appear.
func (w groupWorld) follow(u *advice.User, failed advice.Outcome, words ...string) {
	w.Helper()
	for _, text := range words {
		if unwanted, lacks := strings.CutPrefix(text, "!"); failed.Code == command.ExitDone || strings.Contains(failed.Text, unwanted) == lacks {
			w.Fatalf("want a failure with %q, got the exit code %d:\n%s", text, failed.Code, failed.Text)
		}
	}
	if err := u.Follow(failed); err != nil {
		w.Fatal(err)
	}
}

func (w groupWorld) deployed(logicalID string) advice.Deployed {
	w.Helper()
	all, err := advice.Resources(w.Context(), w.plane)
	i := slices.IndexFunc(all, func(r advice.Deployed) bool { return r.LogicalID == logicalID && !w.isTwin(r.Stack) })
	if err != nil || i < 0 {
		w.Fatalf("no stack has %s: %v", logicalID, err)
	}
	return all[i]
}

func (w groupWorld) deleteByHand(logicalID string) {
	w.Helper()
	if err := w.deployed(logicalID).DeleteByHand(w.Context(), w.plane); err != nil {
		w.Fatal(err)
	}
}

// failingDeletes makes the deletes of a type fail. The provider of custom resources reports that as a skipped delete.
type failingDeletes struct {
	provider.Provider
	typeName string
	sent     *atomic.Int32
}

func (p failingDeletes) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Type != p.typeName {
		return p.Provider.Delete(ctx, req)
	}
	p.sent.Add(1)
	if provider.IsCustom(req.Type) {
		return provider.Progress{Done: true, Skipped: "its handler has not deleted it"}, nil
	}
	return plantedFailure()
}

// newWorldOfFailingDeletes returns a sandbox that can't delete a type, and the number of attempts.
func newWorldOfFailingDeletes(t *testing.T, typeName string) (groupWorld, *atomic.Int32) {
	t.Parallel()
	w := groupWorld{inProcess: newInProcess(t, "{}")}
	sent := new(atomic.Int32)
	w.openSandbox(local.Options{
		WrapProvider: func(p provider.Provider) provider.Provider {
			return walkFaults{failingDeletes{p, typeName, sent}, &walkWorld{}}
		},
	})
	return w, sent
}

func resourcesOf(resources ...string) string {
	return `{"Resources": {` + strings.Join(resources, ",") + `}}`
}

// synthIn makes the app one stack with the resources. If nested is true, they are in its nested stack.
func (w groupWorld) synthIn(nested bool, resources ...string) {
	if nested {
		w.write("inner.json", resourcesOf(resources...))
		resources = []string{innerStack}
	}
	w.synth("Shop", resourcesOf(resources...))
}

const (
	trustsLambda = `"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Statement": [
		{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}`
	seed = `"Seed": {"Type": "Custom::Seed", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]}}}`
)

func functionWith(role string, timeout int) string {
	return fmt.Sprintf(`"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.12", "Handler": "index.handler", "Timeout": %d,
		"Role": {"Fn::GetAtt": [%q, "Arn"]}, "Code": {"ZipFile": "x"}}`, timeout, role)
}

func policyOfRole(role, action string) string {
	return fmt.Sprintf(`"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "default", "Roles": [{"Ref": %q}],
		"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": %q, "Resource": "*"}]}}`, role, action)
}

func workerWith(timeout int) string {
	return `"Role": {` + trustsLambda + `}, "Worker": {` + functionWith("Role", timeout) + `}`
}

func jobsWith(timeout int) string {
	return fmt.Sprintf(`"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs", "VisibilityTimeout": %d}}`, timeout)
}

// afterJobs makes the worker wait for the queue, so that the queue has changed when the worker fails.
func afterJobs(worker string) string {
	return strings.Replace(worker, `"Worker": {`, `"Worker": {"DependsOn": "Jobs", `, 1)
}

func TestTheWayOutOfADeletedFunction(t *testing.T) {
	for _, flags := range []string{"", " --no-rollback", " --account 444455556666"} {
		for _, nested := range []bool{false, true} {
			t.Run(fmt.Sprint(flags, " nested=", nested), func(t *testing.T) {
				w := newGroupWorld(t)
				w.synthIn(nested, jobsWith(60), afterJobs(workerWith(3)))
				w.expect(0, deployAll+flags)
				w.deleteByHand("Worker")
				w.synthIn(nested, jobsWith(90), afterJobs(workerWith(5)))
				w.getOut(w.user(deployAll+flags), "Error: AWS no longer has Worker", "!could not revert", "!rollback attempted")
				w.expect(0, "drift --all")
			})
		}
	}
}

func TestEveryCommandNamesTheSameWayOut(t *testing.T) {
	for _, line := range []string{"diagnose", "drift " + atHome + "Shop", "diff --all", "deploy --all --yes --on-drift fail"} {
		t.Run(line, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthIn(false, jobsWith(60), afterJobs(workerWith(3)))
			w.expect(0, deployAll)
			w.deleteByHand("Worker")
			w.synthIn(false, jobsWith(90), afterJobs(workerWith(5)))
			w.expect(1, deployAll+" --no-rollback")
			args := strings.Fields(line)
			if slices.Contains(args, "--all") {
				args = append(args, "--app", w.app)
			}
			text, _ := w.execute(args...)
			w.follow(w.user(deployAll), advice.Outcome{Code: command.ExitFailed, Text: text}, "slipway state rm "+atHome+"Shop Worker")
		})
	}
}

// The deploy changes only the policy, which AWS has deleted with its role.
func TestTheWayOutNamesWhatWasDeletedTogether(t *testing.T) {
	w := newGroupWorld(t)
	synth := func(action string) {
		w.synthIn(false, jobsWith(60), `"Role": {`+trustsLambda+`}`, `"Policy": {`+policyOfRole("Role", action)+`}`)
	}
	synth("sqs:SendMessage")
	w.expect(0, deployAll)
	w.deleteByHand("Policy")
	w.deleteByHand("Role")
	synth("sqs:*")
	w.getOut(w.user(deployAll), "slipway state rm "+atHome+"Shop Policy Role")
	w.expect(0, "drift --all")
}

func TestOnlyAReadProvesThatAResourceIsGone(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, workerWith(3))
	w.expect(0, deployAll)
	w.deleteByHand("Worker")
	w.synthIn(false, workerWith(5))
	w.reads.reset(slices.Repeat(deniedReads("lambda:GetFunction"), 10)...)
	w.expect(1, deployAll, "!state rm")
}

func TestADeletedStoreIsRestoredAndImported(t *testing.T) {
	for _, flags := range []string{"", " --no-rollback"} {
		for _, nested := range []bool{false, true} {
			t.Run(fmt.Sprint(flags, " nested=", nested), func(t *testing.T) {
				w := newGroupWorld(t)
				synth := func(timeout int, class string) {
					w.synthIn(nested, jobsWith(timeout),
						`"Orders": {"DependsOn": "Jobs", "Type": "AWS::DynamoDB::Table", "Properties": {"TableClass": "`+class+`", `+keyedByID+`}}`)
				}
				synth(60, "STANDARD")
				w.expect(0, deployAll)
				before := w.stores()
				table := w.deployed("Orders")
				w.deleteByHand("Orders")
				synth(90, "STANDARD_INFREQUENT_ACCESS")
				u := w.user(deployAll + flags)
				u.Acts["Restore Orders from a backup"] = func() { w.restoreByHand("Orders", table.PhysicalID) }
				w.getOut(u, "Restore Orders from a backup")
				if after := w.stores(); !slices.Equal(after, before) {
					t.Errorf("the app has the stores %q, want %q", after, before)
				}
			})
		}
	}
}

func TestADeletedServiceGetsItsAutoScalingBack(t *testing.T) {
	synth := func(w groupWorld, revision, capacity int) {
		w.synthIn(false, fmt.Sprintf(`
			"Service": {"Type": "AWS::ECS::Service", "Properties": {"ServiceName": "web", "Cluster": "main", "TaskDefinition": "web:%d"}},
			"Target": {"Type": "AWS::ApplicationAutoScaling::ScalableTarget", "Properties": {"MinCapacity": 1, "MaxCapacity": %d,
				"ResourceId": {"Fn::Sub": "service/main/${Service.Name}"}, "ScalableDimension": "ecs:service:DesiredCount", "ServiceNamespace": "ecs"}},
			"Scaling": {"Type": "AWS::ApplicationAutoScaling::ScalingPolicy", "Properties": {"PolicyName": "load", "PolicyType": "StepScaling",
				"ScalingTargetId": {"Ref": "Target"}}}`, revision, capacity))
	}
	for name, getOut := range map[string]func(groupWorld){
		"by the advice": func(w groupWorld) {
			synth(w, 2, 9)
			w.getOut(w.user(deployAll), "AWS no longer has")
		},
		"after state rm of the service alone": func(w groupWorld) {
			w.expect(0, "state rm "+atHome+"Shop Service --yes")
			w.expect(0, deployAll)
		},
		"together with a change of the target": func(w groupWorld) {
			w.expect(0, "state rm "+atHome+"Shop Service --yes")
			synth(w, 2, 12)
			w.expect(0, deployAll)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			synth(w, 1, 9)
			w.expect(0, deployAll)
			w.deleteByHand("Service")
			getOut(w)
			w.expect(0, "drift --all", "3 in sync")
			w.expect(0, "diff --all --fail")
		})
	}
}

func TestAReplacedResourceStaysInTheStateUntilItsRollback(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, jobsWith(60))
	w.expect(0, deployAll)
	before := w.live()
	w.synthIn(false, strings.Replace(jobsWith(60), `"jobs"`, `"tasks"`, 1), `"New": {"Type": "AWS::SNS::Topic"}`,
		`"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": ["Jobs", "New"]}`)
	w.expect(1, deployAll+" --no-rollback --force-stateful-recreation")
	w.expect(1, "state rm Shop Jobs --yes", "was not rolled back")
	w.expect(1, "state rm Shop "+before[0]+" --yes", "was not rolled back")

	// The rollback would delete the topic under either logical ID.
	topic := w.deployed("New").PhysicalID
	w.expect(0, "state rm Shop New --yes")
	w.expect(1, "import Shop --yes --resource New="+topic, "was not rolled back")
	w.expect(0, "rollback Shop --yes")
	w.wantLive(slices.Sorted(slices.Values(append(before, topic)))...)
}

func TestTheWayOutOfAFailedDeleteOfAHandler(t *testing.T) {
	for _, nested := range []bool{false, true} {
		t.Run(fmt.Sprint("nested=", nested), func(t *testing.T) {
			w, sent := newWorldOfFailingDeletes(t, "Custom::Seed")
			w.synthIn(nested, jobsWith(60), workerWith(3), seed)
			w.expect(0, deployAll)
			w.synthIn(nested, jobsWith(60))
			failed := w.onApp(deployAll)
			w.expect(0, "diagnose", "slipway state rm")
			w.follow(w.user(deployAll), failed, "could not be deleted")
			if sent.Load() != 1 {
				t.Errorf("the handler got %d Deletes, want one", sent.Load())
			}
			if live := w.live(); slices.ContainsFunc(live, func(id string) bool { return strings.Contains(id, "-Worker-") }) {
				t.Errorf("the sandbox still has the function: %q", live)
			}
		})
	}
}

func TestTheWayOutOfAFailedDeleteElsewhere(t *testing.T) {
	t.Run("in a destroy", func(t *testing.T) {
		w, _ := newWorldOfFailingDeletes(t, "Custom::Seed")
		w.synthIn(false, workerWith(3), seed)
		w.expect(0, deployAll)
		w.getOut(w.user("destroy "+atHome+"Shop --yes"), "could not be deleted")
		w.wantStacks()
	})
	t.Run("in a removed nested stack", func(t *testing.T) {
		w, _ := newWorldOfFailingDeletes(t, "Custom::Seed")
		w.synthIn(true, workerWith(3), seed)
		w.expect(0, deployAll)
		w.synthIn(false, jobsWith(60))
		w.getOut(w.user(deployAll), "could not be deleted")
		w.wantStacks("Shop")
	})
	t.Run("in a rollback", func(t *testing.T) {
		w, _ := newWorldOfFailingDeletes(t, "Custom::Seed")
		w.synthIn(false, jobsWith(60))
		w.expect(0, deployAll)
		w.synthIn(false, jobsWith(60), workerWith(3), seed, `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Seed"}`)
		failed := w.onApp(deployAll)
		w.synthIn(false, jobsWith(60))
		w.follow(w.user(deployAll), failed, "could not be deleted")
	})
	t.Run("of two old resources", func(t *testing.T) {
		w, _ := newWorldOfFailingDeletes(t, "AWS::SNS::Topic")
		synth := func(version string) {
			topic := `"%s": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "%[1]s-%s"}}`
			w.synthIn(false, fmt.Sprintf(topic, "Alerts", version), fmt.Sprintf(topic, "News", version))
		}
		synth("one")
		w.expect(0, deployAll)
		synth("two")
		w.getOut(w.user(deployAll), "could not be deleted")
	})
}

func TestTheWayOutOfDeletionProtection(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, protectedTable("orders"))
	w.expect(0, deployAll)
	u := w.user("destroy " + atHome + "Shop --yes")
	u.Stores = nil // The user wants the table deleted.
	u.Acts["Turn the protection off in the app and deploy it"] = func() {
		w.synthIn(false, unprotectedTable("orders"))
		w.expect(0, deployAll)
	}
	w.getOut(u, "has deletion protection")
	w.wantLive()
}

func TestTheWayOutOfAnEmptiedProtectedStack(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Protected", oneTopic)
	w.expect(0, deployAll)
	w.synth("Protected", resourcesOf())
	w.getOut(w.user(deployAll), "--remove-protection")
	w.wantStacks()
}
