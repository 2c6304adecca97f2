package local

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// smallApp is a stack of three resources.
func smallApp(t *testing.T, stack string) *assembly.Assembly {
	return writeApp(t, map[string]object{stack: {"Resources": object{
		"Topic": resource("AWS::SNS::Topic", object{}),
		"Queue": resource("AWS::SQS::Queue", object{"Tags": []any{object{"Key": "topic", "Value": ref("Topic")}}}),
		"Name":  resource("AWS::SSM::Parameter", object{"Type": "String", "Value": att("Queue", "QueueName")}),
	}}}, nil)
}

// contender is one of two concurrent deployers. Each has its own Plane on the shared directory.
type contender struct {
	name  string
	plane *Plane
	calls faults
	h     runlog.Header
	err   error
}

func TestTwoDeploysOfOneStackExcludeEachOther(t *testing.T) {
	sample.Slow(t)
	const rounds = 20
	asm := smallApp(t, "Shared")
	draw := sample.Durations(t)
	wins := map[string]int{}
	for round := range rounds {
		dir := t.TempDir()
		// Whichever deploy reaches a provider first blocks there until the other deploy has finished.
		release := make(chan struct{})
		contenders := []*contender{{name: "alice"}, {name: "bob"}}
		for _, c := range contenders {
			count := c.calls.decorator()
			c.plane = openPlane(t, Options{Dir: dir, WrapProvider: func(p provider.Provider) provider.Provider {
				return through(func(_ string, _ provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
					<-release
					return call()
				})(count(p))
			}})
		}
		var start, all sync.WaitGroup
		start.Add(1)
		answers := make(chan *contender, len(contenders))
		for _, c := range contenders {
			offset := draw(15 * time.Millisecond)
			all.Go(func() {
				start.Wait()
				time.Sleep(offset) // the test varies the delay between the two starts
				c.h, c.err = deployAs(c.plane, asm, c.name)
				answers <- c
			})
		}
		start.Done()
		loser := <-answers
		close(release)
		winner := <-answers
		all.Wait()
		if loser.err != nil || winner.err != nil {
			t.Fatalf("round %d: %v, %v", round, loser.err, winner.err)
		}
		wins[winner.name]++
		if winner.h.Result != runlog.ResultSucceeded || winner.h.Counts.Created != 3 {
			t.Errorf("round %d: the one that runs is %s with %+v: %s", round, winner.h.Result, winner.h.Counts, describeRun(t, winner.plane, winner.h))
		}
		refusedByLock(t, loser.h, winner.name+"@host (run ")
		var advice []string
		for _, h := range must(loser.plane.Log().ListRuns(t.Context(), runlog.Filter{Root: loser.h.RunID}))(t) {
			for _, d := range h.Diagnostics {
				advice = append(advice, d.Detail, d.Next)
			}
		}
		if text := strings.Join(advice, " "); !strings.Contains(text, "`slipway cancel "+winner.h.RunID+"`") || strings.Contains(text, "force-unlock") {
			t.Errorf("round %d: the advice is not to cancel %s: %s", round, winner.h.RunID, text)
		}
		if loser.h.Counts != (runlog.Counts{}) {
			t.Errorf("round %d: the refused run counts %+v", round, loser.h.Counts)
		}
		if n := len(loser.calls.calls); n != 0 {
			t.Errorf("round %d: the refused run has called providers: %v", round, loser.calls.calls)
		}
		created := 0
		for what, n := range sandboxWork(t, dir) {
			if strings.HasPrefix(what, "CREATE ") {
				created += n
			}
		}
		if created != 3 {
			t.Errorf("round %d: the sandbox has created %d resources, want 3", round, created)
		}
		checkDeployed(t, winner.plane, asm, fmt.Sprintf("round %d", round))
		unchanged(t, loser.plane, asm, fmt.Sprintf("round %d, the loser once more", round))
	}
	t.Logf("%d rounds, won by %v", rounds, wins)
}

// deployAs deploys as the user with the given name.
func deployAs(p *Plane, asm *assembly.Assembly, name string) (runlog.Header, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	id, err := p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: name + "@host"})
	if err != nil {
		return runlog.Header{}, err
	}
	return p.Wait(ctx, id)
}

// refusedByLock checks that a run failed because of a lock, and checks the message.
func refusedByLock(t *testing.T, h runlog.Header, says ...string) {
	t.Helper()
	if h.Result != runlog.ResultFailed || h.Status != runlog.StatusClosed || h.Failure == nil {
		t.Errorf("the run is %s %s with %+v, want it refused", h.Status, h.Result, h.Failure)
		return
	}
	text := h.Failure.Summary + ": " + h.Failure.Detail
	for _, want := range append(says, "is locked") {
		if !strings.Contains(text, want) {
			t.Errorf("the refusal does not say %q: %s", want, text)
		}
	}
}

func TestTwoProcessesExcludeEachOther(t *testing.T) {
	asm := smallApp(t, "Shared")
	dir := t.TempDir()
	if err := openAndClose(dir); err != nil {
		t.Fatal(err)
	}
	gate := filepath.Join(dir, "gate")
	type outcome struct {
		out    bytes.Buffer
		err    error
		result childResult
	}
	answers := make(chan *outcome, 2)
	for range 2 {
		cmd := childSpec{Dir: dir, Assembly: asm.Dir, Command: runlog.CommandDeploy, Gate: gate, Start: time.Now().Add(300 * time.Millisecond)}.command(t)
		o := &outcome{}
		cmd.Stdout = &o.out
		cmd.Stderr = os.Stderr
		go func(cmd *exec.Cmd) {
			o.err = cmd.Run()
			answers <- o
		}(cmd)
	}
	loser := <-answers
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	winner := <-answers
	for _, o := range []*outcome{loser, winner} {
		if o.err != nil {
			t.Fatal(o.err)
		}
		if err := json.Unmarshal(o.out.Bytes(), &o.result); err != nil || o.result.Error != "" {
			t.Fatalf("a child says %q: %v", o.out.String(), err)
		}
	}
	if h := winner.result.Header; h.Result != runlog.ResultSucceeded || h.Counts.Created != 3 {
		t.Errorf("the one that runs is %s with %+v", h.Result, h.Counts)
	}
	refusedByLock(t, loser.result.Header, "child@host (run ")
	p := openPlane(t, Options{Dir: dir})
	checkDeployed(t, p, asm, "after both")
	unchanged(t, p, asm, "third process")
}

func openAndClose(dir string) error {
	p, err := Open(context.Background(), Options{Dir: dir})
	if err != nil {
		return err
	}
	return p.Close()
}

func TestDifferentStacksDeployAtOnce(t *testing.T) {
	const rounds = 5
	apps := []*assembly.Assembly{smallApp(t, "One"), smallApp(t, "Two"), smallApp(t, "Three")}
	for round := range rounds {
		dir := t.TempDir()
		var all sync.WaitGroup
		contenders := make([]*contender, len(apps))
		for i, asm := range apps {
			c := &contender{name: fmt.Sprint(i), plane: openPlane(t, Options{Dir: dir})}
			contenders[i] = c
			all.Go(func() { c.h, c.err = deployAs(c.plane, asm, c.name) })
		}
		all.Wait()
		for i, c := range contenders {
			if c.err != nil {
				t.Fatal(c.err)
			}
			if c.h.Result != runlog.ResultSucceeded || c.h.Counts.Created != 3 {
				t.Errorf("round %d: %s", round, describeRun(t, c.plane, c.h))
			}
			checkDeployed(t, c.plane, apps[i], fmt.Sprintf("round %d", round))
		}
	}
}

func TestAnotherToolsLockBlocksEvenIfExpired(t *testing.T) {
	now := time.Now()
	for name, lock := range map[string]struct {
		body string
		says []string
	}{
		"standing": {
			fmt.Sprintf(`{"owner":"carol@laptop:4711","timestamp":%d,"expiresAt":%d,"operation":"deploy"}`, now.UnixMilli(), now.Add(20*time.Minute).UnixMilli()),
			[]string{"carol@laptop:4711", "deploy", "until 20"},
		},
		"expired": {
			fmt.Sprintf(`{"owner":"carol@laptop:4711","timestamp":%d,"expiresAt":%d,"operation":"deploy"}`, now.Add(-2*time.Hour).UnixMilli(), now.Add(-time.Hour).UnixMilli()),
			[]string{"carol@laptop:4711", "expired"},
		},
		"unreadable": {`not a lock`, []string{"unreadable"}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := context.Background()
			p := openPlane(t, Options{Dir: t.TempDir()})
			asm := smallApp(t, "Shared")
			key := p.States().LockKey("Shared", p.region)
			for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy} {
				etag := must(p.engine.Objects.Put(ctx, key, []byte(lock.body), objectstore.Condition{}))(t)
				before := snapshotOf(t, p, "Shared")
				h := submit(t, p, asm, run.Submission{Command: command})
				refusedByLock(t, h, append(lock.says, "force-unlock")...)
				if after := snapshotOf(t, p, "Shared"); len(after.Live) != len(before.Live) || (after.Record == nil) != (before.Record == nil) {
					t.Errorf("a refused %s has changed something", command)
				}
				if obj, err := p.engine.Objects.Get(ctx, key); err != nil || obj.ETag != etag {
					t.Errorf("the lock is not as it was: %v", err)
				}
				must(p.States().ForceUnlock(ctx, "Shared", p.region))(t)
				if h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
					t.Fatalf("after the unlock: %s", describeRun(t, p, h))
				}
			}
			checkDeployed(t, p, asm, "after the unlock")
		})
	}
}

// If another run takes over the lock, the original run stops without saving anything. The resources that it has already created are not
// lost.
func TestAForcedUnlockStopsTheRun(t *testing.T) {
	ctx := context.Background()
	var p *Plane
	var once sync.Once
	const stranger = `{"owner":"carol@laptop:4711","timestamp":1,"expiresAt":2,"operation":"deploy"}`
	p = openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(_ string, _ provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		once.Do(func() {
			if _, err := p.engine.Objects.Put(ctx, p.States().LockKey("Shared", p.region), []byte(stranger), objectstore.Condition{}); err != nil {
				t.Error(err)
			}
		})
		return call()
	})})
	asm := smallApp(t, "Shared")
	runID := must(p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Caller: "me"}))(t)
	if _, err := p.Wait(ctx, runID); err == nil || !strings.Contains(err.Error(), "it has lost its lock, which is held by carol") {
		t.Errorf("the command has ended with %v, want it to name the lock's holder", err)
	}
	lock, err := p.States().ReadLock(ctx, "Shared", p.region)
	if err != nil || lock.Owner != "carol@laptop:4711" {
		t.Errorf("the other's lock is %+v, %v", lock, err)
	}
	must(p.States().ForceUnlock(ctx, "Shared", p.region))(t)
	if h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("the next deploy: %s", describeRun(t, p, h))
	}
	if d := liveDiffers(t, p); d != "" {
		t.Errorf("the live resources differ from the state: %s", d)
	}
	checkDeployed(t, p, asm, "the next deploy")
}
