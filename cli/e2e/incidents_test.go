//go:build unix && !localonly

package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// incident runs commands with --direct, the real engine and the SDK providers in virtual time. Each command runs on a machine of its own.
type incident struct {
	*testing.T
	cloud *fakeaws.Cloud
	// bad is the deploy that waits.
	bad *incidentCommand

	mu      sync.Mutex
	service slowService
	// denied is an operation that the role may not call.
	denied string
	// fault, if set, sees each request first, and may return a response to it.
	fault func(*incidentCommand, *http.Request) *http.Response
}

// incidentCommand is a running command, and its connection to AWS.
type incidentCommand struct {
	in     *incident
	signal context.CancelCauseFunc
	killed atomic.Bool
	ended  chan struct{}
	code   int
	output strings.Builder
	stdout strings.Builder
	// writes counts its writes to the slow service. It is guarded by in.mu.
	writes int
}

// duringIncident deploys the good version, and calls test when the deploy of the bad one has waited for half a minute.
func duringIncident(t *testing.T, service slowService, test func(*incident)) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		in := &incident{T: t, cloud: fakeaws.New(fakeplane.StateBucket), service: service}
		in.deploy("good", "--full-wait").succeeds()
		in.bad = in.deploy("bad", "--full-wait")
		time.Sleep(30 * time.Second)
		test(in)
	})
}

func (in *incident) deploy(version, flag string) *incidentCommand {
	dir := in.TempDir()
	for name, body := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web", Template: "template.json"}),
		"template.json": `{"Resources": {` + in.service.resources(version) + `}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(body), 0o600); err != nil {
			in.Fatal(err)
		}
	}
	return in.start("deploy", "--yes", "--app", dir, flag)
}

func (in *incident) start(arguments ...string) *incidentCommand {
	ctx, signal := context.WithCancelCause(in.Context())
	c := &incidentCommand{in: in, signal: signal, ended: make(chan struct{})}
	dir := in.TempDir()
	variables := map[string]string{"SLIPWAY_DIRECT": "1"}
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &c.stdout}, Err: views.Stream{Writer: &c.output}, In: strings.NewReader("")},
		Getenv:  func(name string) string { return variables[name] }, Clock: clock.Real{},
		Open: func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
			bucket, err := command.StateBucketChoice(g)
			if err != nil {
				return nil, err
			}
			return direct.Open(ctx, direct.Options{Config: fakeplane.Config(c), Bucket: bucket, Dir: dir})
		},
	}

	go func() {
		defer close(c.ended)
		c.code = command.Run(ctx, env, append(arguments, "--state-bucket", fakeplane.StateBucket))
		in.Logf("slipway %s exited with %d:\n%s%s", strings.Join(arguments, " "), c.code, &c.output, &c.stdout)
	}()
	in.Cleanup(func() { <-c.ended })
	return c
}

var (
	slowServices = regexp.MustCompile(`/(acm|autoscaling|codedeploy|ecs|lambda|rds)/aws4_request`)
	readingCall  = regexp.MustCompile(`^(Describe|Get|List)`)
)

// RoundTrip implements http.RoundTripper.
func (c *incidentCommand) RoundTrip(r *http.Request) (*http.Response, error) {
	c.in.mu.Lock()
	fault := c.in.fault
	c.in.mu.Unlock()
	if fault != nil {
		if response := fault(c, r); response != nil {
			return response, nil
		}
	}

	if c.killed.Load() {
		return nil, errors.New("the process is dead")
	}
	if !slowServices.MatchString(r.Header.Get("Authorization")) {
		return c.in.cloud.RoundTrip(r)
	}
	body, err := io.ReadAll(cmp.Or[io.Reader](r.Body, http.NoBody))
	if err != nil {
		return nil, err
	}

	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	operation := awsmiddleware.GetOperationName(r.Context())
	if !readingCall.MatchString(operation) {
		c.writes++
	}
	parameters := parametersOf(body)
	response := "!AccessDeniedException"
	if operation != c.in.denied {
		response = c.in.service.respond(operation, parameters)
	}

	w := httptest.NewRecorder()
	code, failed := strings.CutPrefix(response, "!")
	switch query := parameters["Action"] != nil; {
	case failed && query:
		http.Error(w, "<ErrorResponse><Error><Code>"+code+"</Code></Error></ErrorResponse>", http.StatusBadRequest)
	case failed:
		http.Error(w, `{"__type": "`+code+`"}`, http.StatusBadRequest)
	case query:
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", operation, response)
	default:
		fmt.Fprint(w, response)
	}
	return w.Result(), nil
}

func (c *incidentCommand) endsWithin(limit time.Duration) {
	c.in.Helper()
	select {
	case <-c.ended:
	case <-time.After(limit):
		c.in.Fatalf("the command has not ended within %s", limit)
	}
}

func (c *incidentCommand) succeeds() {
	c.in.Helper()
	c.endsWithin(30 * time.Minute)
	if c.code != command.ExitDone {
		c.in.Fatalf("the command has exited with %d", c.code)
	}
}

// stops checks that a command soon ends without success.
func (c *incidentCommand) stops() {
	c.in.Helper()
	c.endsWithin(10 * time.Second)
	if c.code == command.ExitDone {
		c.in.Fatal("the stopped command has succeeded")
	}
}

func (c *incidentCommand) kill() {
	c.killed.Store(true)
	c.signal(nil)
}

func (in *incident) cancel(c *incidentCommand) {
	in.Helper()
	cancel := in.start("cancel", "web")
	c.stops()
	cancel.succeeds()
}

func (in *incident) wantServing(want string) {
	in.Helper()
	in.mu.Lock()
	defer in.mu.Unlock()
	if got := in.service.serving(); got != want {
		in.Errorf("AWS has %q, want %q", got, want)
	}
}

// getOut rolls back to the good version, or deploys the fixed one.
func (in *incident) getOut(version string) {
	var c *incidentCommand
	if version == "good" {
		c = in.start("rollback", "web", "--yes")
	} else {
		c = in.deploy(version, "--full-wait")
	}

	// A recovery writes too, so the first write alone proves little. Only the pause of a rolling update may take longer.
	time.Sleep(45 * time.Second)
	in.mu.Lock()
	early := in.service.serving()
	in.mu.Unlock()
	if strings.TrimSuffix(early, " suspended") != version {
		in.Errorf("after 45 seconds, AWS has %q", early)
	}

	c.succeeds()
	in.wantServing(version)
	if strings.Contains(c.output.String(), "outside Slipway") {
		in.Error("the way out takes the work of the stopped deploy for a change by hand")
	}

	again := in.deploy(version, "--full-wait")
	again.succeeds()
	if again.writes > 0 {
		in.Error("the next deploy of that version has written something")
	}
}

func TestATeamGetsOutOfABadDeployWithinAMinute(t *testing.T) {
	services := map[string]func() slowService{
		"crashing tasks":        func() slowService { return &crashingTasks{} },
		"a pending certificate": func() slowService { return &pendingCertificate{} },
		"a rolling update":      func() slowService { return &rollingFleet{} },
		"a canary":              func() slowService { return &canaryAlias{} },
	}
	stops := map[string]func(*incident){
		"cancel": func(in *incident) { in.cancel(in.bad) },
		"SIGTERM": func(in *incident) {
			in.bad.signal(command.ErrInterrupted)
			in.bad.stops()
		},
		"kill": func(in *incident) {
			in.bad.kill()
			time.Sleep(2*time.Minute + time.Second) // The lock lapses.
		},
		"force-unlock": func(in *incident) {
			in.bad.kill()
			in.start("force-unlock", "web").succeeds()
			time.Sleep(2*time.Minute + time.Second)
		},
	}
	for i, name := range slices.Sorted(maps.Keys(services)) {
		for j, how := range slices.Sorted(maps.Keys(stops)) {
			if !sample.Has(t, i+j, len(stops)) {
				continue
			}
			for wayOut, version := range map[string]string{"rollback": "good", "deploy": "fixed"} {
				t.Run(name+"/"+how+"/"+wayOut, func(t *testing.T) {
					duringIncident(t, services[name](), func(in *incident) {
						stops[how](in)
						in.getOut(version)
					})
				})
			}
		}
	}
}

func TestAnIncidentIsNotOverAfterARepeatedDeploy(t *testing.T) {
	for name, service := range map[string]slowService{"tasks": &crashingTasks{}, "certificate": &pendingCertificate{}, "fleet": &rollingFleet{}, "canary": &canaryAlias{}} {
		t.Run(name, func(t *testing.T) {
			duringIncident(t, service, func(in *incident) {
				in.cancel(in.bad)
				again := in.deploy("bad", "--full-wait")
				time.Sleep(time.Minute)
				in.cancel(again)

				in.start("rollback", "web", "--yes").succeeds()
				in.wantServing("good")
			})
		})
	}
}

func TestAFunctionIsFixedWhileItsDatabaseIsBeingModified(t *testing.T) {
	database := &resizedDatabase{}
	duringIncident(t, database, func(in *incident) {
		in.cancel(in.bad)
		fix := in.deploy("fixed", "--no-wait")
		fix.endsWithin(45 * time.Second)
		fix.succeeds()
		in.wantServing("fixed on db.t3.micro")

		in.deploy("fixed", "--full-wait").succeeds()
		in.wantServing("fixed on db.t3.large")
		if database.modifications != 1 {
			in.Errorf("the database was modified %d times", database.modifications)
		}
	})
}

func TestARollbackWaitsUntilItsDatabaseAcceptsTheRevert(t *testing.T) {
	duringIncident(t, &resizedDatabase{}, func(in *incident) {
		in.cancel(in.bad)
		first := in.start("rollback", "web", "--yes")
		time.Sleep(time.Minute)
		in.cancel(first)

		in.start("rollback", "web", "--yes").succeeds()
		in.wantServing("good on db.t3.micro")
	})
}

// The policies that 0.8.0 prints lack codedeploy:StopDeployment.
func TestAnIncidentUnderAnOlderRoleNamesTheMissingAction(t *testing.T) {
	duringIncident(t, &canaryAlias{}, func(in *incident) {
		in.mu.Lock()
		in.denied = "StopDeployment"
		in.mu.Unlock()

		in.bad.signal(command.ErrInterrupted)
		in.bad.endsWithin(6 * time.Minute)
		in.wantServing("bad")
		if !strings.Contains(in.bad.output.String(), "codedeploy:StopDeployment is denied") {
			in.Error("the deploy has not named the action")
		}
	})
}
