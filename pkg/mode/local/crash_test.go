package local

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// childSpec tells a test's child process what to do. It is passed as JSON in an environment variable.
type childSpec struct {
	Dir      string // the --local directory
	Assembly string
	Command  runlog.Command
	Options  request.Options
	// Die names the step at which the child process kills itself, such as "after create Queue". If it is empty, the process runs to the
	// end.
	Die string
	// Fail is a step that always fails, such as "create New".
	Fail string
	// Start is the time at which the child begins its work.
	Start time.Time
	// Gate is the path of a file that the test creates to let the child process continue. Until then, every call to a resource provider
	// blocks.
	Gate string
}

// childResult is the output of a child process that ran to the end without being killed.
type childResult struct {
	Header runlog.Header
	Error  string
}

const childArgs = "SLIPWAY_TEST_CHILD_ARGS"

// child runs the part of a test that needs a process of its own.
func child(what string) int {
	if what != "run" {
		return 2
	}
	var spec childSpec
	if err := json.Unmarshal([]byte(os.Getenv(childArgs)), &spec); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 2
	}
	h, err := spec.run(context.Background())
	out := childResult{Header: h}
	if err != nil {
		out.Error = err.Error()
	}
	if err := json.NewEncoder(os.Stdout).Encode(out); err != nil {
		return 2
	}
	return 0
}

func (spec childSpec) run(ctx context.Context) (h runlog.Header, err error) {
	tr := &tracer{hit: func(step string, _ int) {
		for spec.Gate != "" && strings.HasPrefix(step, "before ") {
			if _, err := os.Stat(spec.Gate); err == nil {
				break
			}
			time.Sleep(2 * time.Millisecond)
		}
		if step == spec.Die {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {} // block, so that nothing else happens before the signal arrives
		}
	}}
	asm, err := assembly.Read(spec.Assembly)
	if err != nil {
		return h, err
	}
	p, err := trace(ctx, Options{Dir: spec.Dir, WrapProvider: failing(spec.Fail)}, tr)
	if err != nil {
		return h, err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	time.Sleep(time.Until(spec.Start))
	id, err := p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: spec.Command, Options: spec.Options, Caller: "child@host"})
	if err != nil {
		return h, err
	}
	return p.Wait(ctx, id)
}

// command returns the command that starts the child process.
func (spec childSpec) command(t *testing.T) *exec.Cmd {
	t.Helper()
	args, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "SLIPWAY_TEST_CHILD=run", childArgs+"="+string(args))
	return cmd
}

// crash runs a child process that must kill itself at the step spec.Die.
func crash(t *testing.T, spec childSpec) {
	t.Helper()
	cmd := spec.command(t)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Run()
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		t.Fatalf("the child has not died at %q: %v %s", spec.Die, err, out.String())
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); !ok || !status.Signaled() || status.Signal() != syscall.SIGKILL {
		t.Fatalf("the child has ended otherwise: %v %s", err, out.String())
	}
}

// crashApp returns an app with resources for every kind of provider. Its versions differ by an in-place update, a replacement, a
// replacement that deletes the old resource first, an added resource and a removed resource.
func crashApp(t *testing.T, version int) *assembly.Assembly {
	return writeApp(t, crashTemplates(version), nil)
}

func crashTemplates(version int) map[string]object {
	second := version == 2
	pick := func(a, b any) any {
		if second {
			return b
		}
		return a
	}
	queue := object{"VisibilityTimeout": 30, "Tags": []any{object{"Key": "topic", "Value": ref("Topic")}}}
	if second {
		queue["QueueName"] = "crash-inbox"
	}
	resources := object{
		"Topic": resource("AWS::SNS::Topic", object{"DisplayName": pick("one", "two")}),
		"Queue": resource("AWS::SQS::Queue", queue),
		"Name":  resource("AWS::SSM::Parameter", object{"Type": "String", "Value": att("Queue", "QueueName")}),
		"Role": resource("AWS::IAM::Role", object{"AssumeRolePolicyDocument": object{"Version": "2012-10-17", "Statement": []any{
			object{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": object{"Service": "lambda.amazonaws.com"}},
		}}}),
		"Policy": resource("AWS::IAM::Policy", object{"PolicyName": "send", "Roles": []any{ref("Role")}, "PolicyDocument": object{
			"Version": "2012-10-17", "Statement": []any{object{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": att("Queue", "Arn")}},
		}}),
		"Function": with(resource("AWS::Lambda::Function", object{
			"Code": object{"ZipFile": "exports.handler = async () => 'ok';"}, "Handler": "index.handler", "Runtime": "nodejs22.x",
			"Role": att("Role", "Arn"), "Environment": object{"Variables": object{"QUEUE": ref("Queue")}},
		}), "DependsOn", "Policy"),
		"Seed":    resource("Custom::Seed", object{"ServiceToken": att("Function", "Arn"), "Greeting": pick("hello", "good day")}),
		"Seeded":  resource("AWS::SSM::Parameter", object{"Type": "String", "Value": att("Seed", "Token")}),
		"Network": resource("AWS::EC2::VPC", object{"CidrBlock": "10.9.0.0/16"}),
		"Subnet":  resource("AWS::EC2::Subnet", object{"VpcId": ref("Network"), "CidrBlock": "10.9.1.0/24"}),
		"RoutesA": resource("AWS::EC2::RouteTable", object{"VpcId": ref("Network")}),
		"RoutesB": resource("AWS::EC2::RouteTable", object{"VpcId": ref("Network")}),
		// A subnet can have only one route table, so the old association must be deleted before the new one is created.
		"Routes": resource("AWS::EC2::SubnetRouteTableAssociation", object{"SubnetId": ref("Subnet"), "RouteTableId": ref(pick("RoutesA", "RoutesB").(string))}),
	}
	if second {
		resources["New"] = resource("AWS::SSM::Parameter", object{"Type": "String", "Value": ref("Topic")})
	} else {
		resources["Gone"] = resource("AWS::SSM::Parameter", object{"Type": "String", "Value": ref("Topic")})
	}
	return map[string]object{"Crash": {"Resources": resources, "Outputs": object{"Queue": object{"Value": ref("Queue")}}}}
}

// crashPhase is one command in the test app's lifecycle, such as its first deploy. The tests kill this command at various steps.
type crashPhase struct {
	name    string
	base    string // the --local directory with the starting state
	asm     *assembly.Assembly
	command runlog.Command
	// redeploy is the assembly to deploy after the crash.
	redeploy *assembly.Assembly
	// steps lists the provider calls and writes of the command when it is not killed.
	steps []string
	// done counts the operations that the simulated AWS performs when the command is not killed.
	done map[string]int
}

// TestDeployAfterACrashFinishesAndDuplicatesNothing kills a process before a provider call, between a call and the recording of its result,
// and between the engine's own writes. It then deploys again, with no special flag and without waiting for a lock or lease to expire.
func TestDeployAfterACrashFinishesAndDuplicatesNothing(t *testing.T) {
	sample.Slow(t)
	began := time.Now()
	operations := map[string]bool{}
	kills := 0
	for _, ph := range crashPhases(t) {
		steps := killSteps(ph.steps)
		for _, step := range steps {
			if strings.HasPrefix(step, "after ") {
				operations[ph.name+" "+step] = true
			}
		}
		for _, step := range sample.Of(t, steps) {
			kills++
			t.Run(ph.name+"/"+strings.ReplaceAll(step, "/", "-"), func(t *testing.T) { killAndRepeat(t, ph, step) })
		}
	}
	if len(operations) < 20 {
		t.Errorf("a process can be killed after %d different operations, at least 20 are wanted", len(operations))
	}
	t.Logf("%d kills in %s", kills, time.Since(began).Round(time.Second))
}

// crashOptions allows the replacement of the queue, which is stateful.
var crashOptions = request.Options{ForceStatefulRecreation: true}

// crashPhases deploys, updates and destroys the test app once without a crash. Before each of these commands, it saves a copy of the
// --local directory.
func crashPhases(t *testing.T) []*crashPhase {
	v1, v2 := crashApp(t, 1), crashApp(t, 2)
	phases := []*crashPhase{
		{name: "first deploy", asm: v1, command: runlog.CommandDeploy, redeploy: v1},
		{name: "change", asm: v2, command: runlog.CommandDeploy, redeploy: v2},
		{name: "destroy", asm: v2, command: runlog.CommandDestroy, redeploy: v2},
	}
	dir := t.TempDir()
	for _, ph := range phases {
		ph.base = t.TempDir()
		copyPlane(t, dir, ph.base)
		before := sandboxWork(t, dir)
		tr := &tracer{}
		p, err := trace(context.Background(), Options{Dir: dir}, tr)
		if err != nil {
			t.Fatal(err)
		}
		h := submit(t, p, ph.asm, run.Submission{Command: ph.command, Options: crashOptions})
		if h.Result != runlog.ResultSucceeded {
			t.Fatalf("%s without a crash: %s", ph.name, describeRun(t, p, h))
		}
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}
		ph.steps = tr.steps()
		ph.done = minus(sandboxWork(t, dir), before)
	}
	return phases
}

// killSteps selects the steps at which to kill the process. For frequent kinds of step, such as polls, it takes only a sample.
func killSteps(steps []string) []string {
	var out []string
	polls, befores, ops := 0, 0, 0
	for i, s := range steps {
		switch {
		case i > 0 && strings.HasPrefix(s, decisionAfter) && strings.HasPrefix(steps[i-1], decisionAfter): // Both name the same write.
		case strings.HasPrefix(s, "after create "), strings.HasPrefix(s, "after update "), strings.HasPrefix(s, "after delete "):
			out = append(out, s)
		case strings.HasPrefix(s, "after poll "):
			if polls++; polls%3 == 1 {
				out = append(out, s)
			}
		case strings.HasPrefix(s, "before "):
			if befores++; befores%6 == 1 {
				out = append(out, s)
			}
		case strings.HasPrefix(s, "op "):
			if ops++; ops%9 == 1 {
				out = append(out, s)
			}
		case strings.HasPrefix(s, "event ") && !strings.HasSuffix(s, string(runlog.RunFinished)):
		default:
			out = append(out, s)
		}
	}
	return out
}

// stoppedClock stands still. A command that waits for a lock or a lease to expire never ends.
type stoppedClock struct {
	clock.Real
	at time.Time
}

// Now implements clock.Clock.
func (c stoppedClock) Now() time.Time { return c.at }

func killAndRepeat(t *testing.T, ph *crashPhase, step string) {
	dir := t.TempDir()
	copyPlane(t, ph.base, dir)
	before := sandboxWork(t, dir)
	crash(t, childSpec{Dir: dir, Assembly: ph.asm.Dir, Command: ph.command, Options: crashOptions, Die: step})

	p := openPlane(t, Options{Dir: dir, Clock: stoppedClock{at: time.Now()}})
	dead := newestRun(t, p)
	// If the killed run had already stored its result, recovery must keep that result. Otherwise the run must end as failed. Read the
	// result from the run's header (its status record). The run's final event and audit record are written later, so they may be missing.
	want := cmp.Or(dead.Result, runlog.ResultFailed)
	h := submit(t, p, ph.asm, run.Submission{Command: ph.command, Options: crashOptions})
	if h.Result != runlog.ResultSucceeded {
		t.Fatalf("the next %s: %s", ph.command, describeRun(t, p, h))
	}
	if got := minus(sandboxWork(t, dir), before); !maps.Equal(got, ph.done) {
		t.Errorf("both runs together have done something else than one without a crash:\n got %v\nwant %v", got, ph.done)
	}
	checkConsistent(t, p, "after the second run")
	if dead.RunID != "" {
		// A deployment with only one stack executes that stack's child run itself ("inline"), and adopts the child run's result. If the
		// child run completed all its work before the crash, expect its result for the deployment too.
		for _, h := range must(p.Log().ListRuns(t.Context(), runlog.Filter{Root: dead.RunID}))(t) {
			if h.Inline && h.Counts.Skipped == 0 && h.Failure == nil {
				want = h.Result
			}
		}
		if was := header(t, p, dead.RunID); was.Result != want {
			t.Errorf("the dead run is %s, want %s", was.Result, want)
		}
		if got := reportedResults(t, p, dead.RunID); !slices.Equal(got, []runlog.Result{want}) {
			t.Errorf("the events of the dead run report %v, want %s once", got, want)
		}
	}
	if ph.command == runlog.CommandDestroy {
		destroyAll(t, p, ph.asm)
		return
	}
	checkDeployed(t, p, ph.asm, "after the second run")
	unchanged(t, p, ph.asm, "third run")
}

// TestACrashDuringRecoveryIsRecoveredToo interrupts a run, and then also kills the process that recovers that run. It repeats this for each
// write and provider call of the recovery.
func TestACrashDuringRecoveryIsRecoveredToo(t *testing.T) {
	sample.Slow(t)
	change := crashPhases(t)[1]
	first := childSpec{Assembly: change.asm.Dir, Command: change.command, Options: crashOptions, Die: "after create Queue"}
	first.Dir = t.TempDir()
	copyPlane(t, change.base, first.Dir)
	before := sandboxWork(t, first.Dir)
	crash(t, first)

	// Record the steps of the recovery, up to the start of the next run.
	dir := t.TempDir()
	copyPlane(t, first.Dir, dir)
	tr := &tracer{}
	p, err := trace(context.Background(), Options{Dir: dir}, tr)
	if err != nil {
		t.Fatal(err)
	}
	if h := submit(t, p, change.asm, run.Submission{Command: change.command, Options: crashOptions}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	steps := tr.steps()
	steps = steps[:slices.Index(steps, "put request.json")]
	if len(steps) < 8 {
		t.Fatalf("settling takes %d steps only: %v", len(steps), steps)
	}
	for _, step := range sample.Of(t, steps) {
		t.Run(step, func(t *testing.T) {
			dir := t.TempDir()
			copyPlane(t, first.Dir, dir)
			second := first
			second.Dir = dir
			second.Die = step
			crash(t, second)
			p := openPlane(t, Options{Dir: dir})
			h := submit(t, p, change.asm, run.Submission{Command: change.command, Options: crashOptions})
			if h.Result != runlog.ResultSucceeded {
				t.Fatalf("the third deploy: %s", describeRun(t, p, h))
			}
			if got := minus(sandboxWork(t, dir), before); !maps.Equal(got, change.done) {
				t.Errorf("all runs together have done something else than one without a crash:\n got %v\nwant %v", got, change.done)
			}
			checkDeployed(t, p, change.asm, "after the third deploy")
			unchanged(t, p, change.asm, "fourth deploy")
		})
	}
}

// TestACrashWhileRollingBackIsFinishedByTheNextDeploy kills a process at each step of a rollback.
func TestACrashWhileRollingBackIsFinishedByTheNextDeploy(t *testing.T) {
	sample.Slow(t)
	change := crashPhases(t)[1]
	const fault = "create New"
	dir := t.TempDir()
	copyPlane(t, change.base, dir)
	tr := &tracer{}
	p, err := trace(context.Background(), Options{Dir: dir, WrapProvider: failing(fault)}, tr)
	if err != nil {
		t.Fatal(err)
	}
	if h := submit(t, p, change.asm, run.Submission{Command: change.command, Options: crashOptions}); h.Result != runlog.ResultFailed {
		t.Fatalf("a deploy that fails at %q is %s", fault, h.Result)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	steps := tr.steps()
	steps = steps[slices.Index(steps, "put rollback.json"):]
	for _, step := range sample.Of(t, killSteps(steps)) {
		t.Run(step, func(t *testing.T) {
			dir := t.TempDir()
			copyPlane(t, change.base, dir)
			crash(t, childSpec{Dir: dir, Assembly: change.asm.Dir, Command: change.command, Options: crashOptions, Fail: fault, Die: step})
			p := openPlane(t, Options{Dir: dir})
			h := submit(t, p, change.asm, run.Submission{Command: change.command, Options: crashOptions})
			if h.Result != runlog.ResultSucceeded {
				t.Fatalf("the next deploy: %s", describeRun(t, p, h))
			}
			checkDeployed(t, p, change.asm, "after the next deploy")
			unchanged(t, p, change.asm, "third deploy")
			destroyAll(t, p, change.asm)
		})
	}
}

// reportedResults returns the results that a run's terminal events report.
func reportedResults(t *testing.T, p *Plane, runID string) (results []runlog.Result) {
	t.Helper()
	for _, ev := range must(p.Log().Events(context.Background(), runID, ""))(t) {
		if ev.Type == runlog.RunFinished && ev.RunID == runID {
			results = append(results, ev.Result)
		}
	}
	return results
}

func header(t *testing.T, p *Plane, runID string) runlog.Header {
	t.Helper()
	h, err := p.Log().Header(context.Background(), runID)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// newestRun returns the most recently submitted deployment, or the zero Header if there is none.
func newestRun(t *testing.T, p *Plane) runlog.Header {
	t.Helper()
	runs, err := p.Log().ListRuns(context.Background(), runlog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range runs {
		if h.Kind == runlog.KindDeployment {
			return h
		}
	}
	return runlog.Header{}
}

// copyPlane copies a --local directory, which must not be in use.
func copyPlane(t *testing.T, from, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// sandboxWork counts what the sandbox has done: its successful requests, by operation and type, and the invocations
// of custom resource handlers.
func sandboxWork(t *testing.T, dir string) map[string]int {
	t.Helper()
	done := map[string]int{}
	file := filepath.Join(dir, sandbox.DatabaseName)
	if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
		return done
	}
	db, err := sql.Open("sqlite", "file:"+file+"?_pragma=busy_timeout(20000)")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	}()
	rows, err := db.Query(`SELECT operation || ' ' || type, count(*) FROM requests WHERE status = 'SUCCESS' GROUP BY 1
		UNION ALL SELECT 'invocation of a custom resource', count(*) FROM responses`)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close() //nolint:errcheck // rows.Err reports any error
	for rows.Next() {
		var what string
		var n int
		if err := rows.Scan(&what, &n); err != nil {
			t.Fatal(err)
		}
		done[what] = n
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return done
}

func minus(a, b map[string]int) map[string]int {
	out := map[string]int{}
	for _, k := range slices.Sorted(maps.Keys(a)) {
		if n := a[k] - b[k]; n != 0 {
			out[k] = n
		}
	}
	return out
}
