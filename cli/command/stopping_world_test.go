package command

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// hangingShop runs commands in virtual time against a fake AWS, in which streams can stay unstable and handlers silent.
type hangingShop struct {
	*testing.T
	cloud *fakeaws.Cloud
	// perimeter is between the cloud and all of its callers.
	perimeter *perimeter
	// mode has the flags that the user types. An advised command does not get them.
	mode string
}

const (
	pendingStream  = `"Slow": {"Type": "AWS::Kinesis::Stream", "Properties": {"Name": "slow"}}`
	silentHandler  = `"Seed": {"Type": "Custom::Seed", "Properties": {"ServiceToken": "arn:aws:sns:us-east-1:123456789012:handler"}}`
	directMode     = " --direct --state-bucket " + fakeplane.StateBucket
	deployIncident = "deploy Shop --app app --yes"
)

// inEachIncident runs a test with --direct and through a control plane. The stack Shop has the given resources, and AWS is stalled.
func inEachIncident(t *testing.T, resources string, test func(hangingShop)) {
	for name, mode := range map[string]string{"direct": directMode, "control plane": ""} {
		t.Run(name, func(t *testing.T) { inIncident(t, mode, resources, test) })
	}
}

// inIncident is inEachIncident for the mode with the given flags.
func inIncident(t *testing.T, mode, resources string, test func(hangingShop)) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	testfiles.Write(t, "app", "manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Shop"}))
	testfiles.Write(t, "app", "Shop.json", `{"Resources": {`+resources+`}}`)

	synctest.Test(t, func(t *testing.T) {
		in := hangingShop{T: t, mode: mode, cloud: fakeaws.New(fakeplane.StateBucket, fakeplane.UploadsBucket)}
		in.perimeter = &perimeter{next: in.cloud}
		in.install()
		in.stall(true)
		test(in)
	})
}

func (in hangingShop) check(err error) {
	in.Helper()
	if err != nil {
		in.Fatal(err)
	}
}

func (in hangingShop) install() {
	cfg := fakeplane.Config(in.perimeter)
	plane, err := fakeplane.New(in.cloud, cfg, in.TempDir())
	in.check(err)
	in.Cleanup(func() { in.check(plane.Close()) })

	value, err := json.Marshal(descriptor.Descriptor{
		Version: descriptor.Version, Release: "test", Account: fakeaws.Account, Region: fakeaws.Region,
		StateMachine: fakeplane.RunMachine, RolloutStateMachine: fakeplane.RolloutMachine, Table: fakeplane.Table,
		StateBucket: fakeplane.StateBucket, UploadsBucket: fakeplane.UploadsBucket, VaultKey: fakeplane.VaultKey, Protocol: descriptor.Protocol,
	})
	in.check(err)
	name := descriptor.Parameter(descriptor.DefaultName)
	in.cloud.With(func(c *fakeaws.Contents) {
		c.Parameters[name] = fakeaws.Parameter{Name: name, Type: "String", Value: string(value)}
	})

	_, err = bootstrap.WritePolicy(in.Context(), plane.Engine.Objects, releases.Role(fakeaws.Account))
	in.check(err)
}

func (in hangingShop) stall(stalled bool) {
	in.cloud.With(func(c *fakeaws.Contents) { c.Stalled = stalled })
}

// running is a command in the background.
type running struct {
	hangingShop
	line string
	done chan struct{}
	code int

	mu   sync.Mutex
	text strings.Builder
}

func (r *running) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

func (in hangingShop) open(ctx context.Context, g GlobalFlags) (plane.Plane, error) {
	cfg := fakeplane.Config(in.perimeter)
	if !g.Direct {
		return findPlane(ctx, cfg, g)
	}

	return direct.Open(ctx, direct.Options{Config: cfg, Bucket: statebucket.Choice{Bucket: g.StateBucket}, Dir: processDir()})
}

// start starts a command exactly as it is written.
func (in hangingShop) start(line string) *running {
	r := &running{hangingShop: in, line: line, done: make(chan struct{})}
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: r}, Err: views.Stream{Writer: r}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{}, Open: in.open,
	}

	go func() {
		defer close(r.done)
		r.code = Run(in.Context(), env, strings.Fields(line))
	}()
	in.Cleanup(func() { <-r.done })
	return r
}

// hang starts a command, which must still be running a minute later.
func (in hangingShop) hang(line string) *running {
	in.Helper()
	r := in.start(line + in.mode)
	r.waits()
	return r
}

// run runs a command, which must end within a minute.
func (in hangingShop) run(code int, line string) clitest.Printed {
	in.Helper()
	return in.start(line + in.mode).ends(code)
}

func (r *running) output() clitest.Printed {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Logf("$ slipway %s\n%s", r.line, r.text.String())
	return clitest.Output(r.T, r.text.String())
}

// waits checks that the command does not end in the next minute, and returns its output so far.
func (r *running) waits() clitest.Printed {
	r.Helper()
	select {
	case <-r.done:
		r.output()
		r.Fatalf("%s has ended with %d, want it to wait", r.line, r.code)
	case <-time.After(time.Minute):
	}
	return r.output()
}

// ends checks that the command ends in the next minute, and returns its output.
func (r *running) ends(code int) clitest.Printed {
	r.Helper()
	select {
	case <-r.done:
	case <-time.After(time.Minute):
		r.output()
		r.Fatalf("%s has not ended within a minute", r.line)
	}

	out := r.output()
	if r.code != code {
		r.Fatalf("%s has ended with %d, want %d", r.line, r.code, code)
	}
	return out
}

// advisedIn returns the last command of that name which the output advises, without "slipway".
func advisedIn(p clitest.Printed, command string) string {
	p.Helper()
	for _, advised := range slices.Backward(advice.Commands(p.Text)) {
		line := strings.TrimPrefix(advised, "slipway ")
		if strings.HasPrefix(line, command) {
			return line
		}
	}

	p.Fatalf("no `slipway %s` is advised:\n%s", command, p.Text)
	return ""
}
