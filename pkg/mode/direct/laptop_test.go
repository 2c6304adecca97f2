package direct

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// laptop runs the real process of --direct, with its HTTP client and heartbeat, against a fake AWS in virtual time.
type laptop struct {
	*testing.T
	cloud   *fakeaws.Cloud
	dir     string
	options request.Options
	// parameters are the values of template parameters, and readOnly is Options.ReadOnly.
	parameters map[string]map[string]string
	readOnly   bool
	// client, if set, replaces the laptop's own Do.
	client aws.HTTPClient

	mu       sync.Mutex
	requests int
	// fault, if set, may replace the way in which a request is answered. n is the request's number.
	fault        func(n int, r *http.Request) answer
	offlineUntil time.Time
	asleepUntil  time.Time
	// said has the notices of the commands.
	said strings.Builder
}

type answer func(*http.Request) (*http.Response, error)

const stateBucket = "state"

var errOffline = errors.New("network is unreachable")

// colleague returns another machine that uses the same account.
func (l *laptop) colleague() *laptop { return &laptop{T: l.T, cloud: l.cloud, dir: l.TempDir()} }

// Do implements aws.HTTPClient.
func (l *laptop) Do(r *http.Request) (*http.Response, error) {
	l.mu.Lock()
	l.requests++
	var faulty answer
	if l.fault != nil {
		faulty = l.fault(l.requests, r)
	}
	offline := time.Now().Before(l.offlineUntil)
	asleep := time.Until(l.asleepUntil)
	l.mu.Unlock()
	switch {
	case faulty != nil:
		return faulty(r)
	case asleep > 0:
		time.Sleep(asleep)
		return nil, errOffline
	case offline:
		return nil, errOffline
	}
	return l.cloud.RoundTrip(r)
}

// responseLost lets AWS carry a request out, and fails it after a while.
func (l *laptop) responseLost(after time.Duration) answer {
	return func(r *http.Request) (*http.Response, error) {
		if response, err := l.cloud.RoundTrip(r); err == nil {
			_ = response.Body.Close()
		}
		return nil, cmp.Or(clock.Real{}.Sleep(r.Context(), after), errOffline)
	}
}

// A disturbance begins with a request, and lasts for d.
type disturbance func(l *laptop, d time.Duration) answer

func outage(l *laptop, d time.Duration) answer {
	l.offlineUntil = time.Now().Add(d)
	return l.responseLost(0)
}

// suspension freezes every request, whatever its deadline.
func suspension(l *laptop, d time.Duration) answer {
	l.asleepUntil = time.Now().Add(d)
	return func(r *http.Request) (*http.Response, error) {
		defer time.Sleep(d)
		return l.cloud.RoundTrip(r)
	}
}

func silence(l *laptop, d time.Duration) answer { return l.responseLost(d) }

// delay lets later requests overtake this one.
func delay(l *laptop, d time.Duration) answer {
	return func(r *http.Request) (*http.Response, error) {
		if err := (clock.Real{}).Sleep(r.Context(), d); err != nil {
			return nil, err
		}
		return l.cloud.RoundTrip(r)
	}
}

// offlineBefore takes the machine offline just before it first calls an operation of Kinesis.
func (l *laptop) offlineBefore(operation string, d time.Duration) {
	l.fault = func(_ int, r *http.Request) answer {
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), "."+operation) {
			l.offlineUntil = time.Now().Add(d)
			l.fault = nil
		}
		return nil
	}
}

func (l *laptop) directOptions() Options {
	return Options{Dir: l.dir, Bucket: statebucket.Choice{Bucket: stateBucket}, ReadOnly: l.readOnly, Config: aws.Config{
		Region: fakeaws.Region, Credentials: credentials.NewStaticCredentialsProvider(fakeaws.Account, "test", ""),
		BaseEndpoint: aws.String("http://aws.invalid"), HTTPClient: cmp.Or[aws.HTTPClient](l.client, l),
	}}
}

// command runs f in a new process.
func (l *laptop) command(f func(plane.Plane) error) error {
	time.Sleep(time.Second) // Deployments are told apart by their timestamps.
	first, err := Open(l.Context(), l.directOptions())
	if err != nil {
		return err
	}
	p := resume.Wrap(first, func(notice diag.Text) {
		message := notice.Plain
		l.mu.Lock()
		defer l.mu.Unlock()
		l.said.WriteString(message + "\n")
	})
	err = cmp.Or(f(p), p.Close())
	return p.Capabilities().Explain(err)
}

// streamStack returns a stack of streams, each of which is given as "LogicalID name tag", and optionally the resource that it depends on.
func streamStack(name string, streams ...string) []*assembly.Stack {
	var resources []string
	for _, stream := range streams {
		f := strings.Fields(stream)
		resources = append(resources, fmt.Sprintf(
			`%q: {"Type": "AWS::Kinesis::Stream", "Properties": {"Name": %q, "Tags": [{"Key": "v", "Value": %q}]}, "DependsOn": %q}`, f[0], f[1], f[2], f[3:]))
	}
	return []*assembly.Stack{{ID: name, Name: name, Template: []byte(`{"Resources": {` + strings.Join(resources, ",") + `}}`)}}
}

func failureOf(h runlog.Header) error {
	if h.Result == runlog.ResultSucceeded {
		return nil
	}
	return fmt.Errorf("the run has ended as %s: %+v: %w", h.Result, h.Failure, h.Diagnostics)
}

// plan returns a deploy that is bound to its plan.
func (l *laptop) plan(p plane.Plane, stacks []*assembly.Stack, readOnly bool) (*resume.Command, error) {
	sub := run.Submission{Command: runlog.CommandDeploy, Caller: "me", Options: l.options, Parameters: l.parameters}
	sub.Options.ForceStatefulRecreation = true
	sub.Options.Lenient = readOnly
	c := &resume.Command{Plane: p, Assembly: &assembly.Assembly{}, Stacks: stacks, Submission: sub}
	return c, resume.Repeat(l.Context(), p, func() error {
		runID, err := p.Submit(l.Context(), c.Assembly, stacks, run.Submission{
			Command: runlog.CommandPlan, Of: sub.Command, Options: sub.Options, Parameters: l.parameters, Caller: "me", Transient: true, ReadOnly: readOnly,
		})
		if err != nil {
			return err
		}
		h, err := p.Wait(l.Context(), runID)
		if err := cmp.Or(err, failureOf(h)); err != nil {
			return err
		}
		c.Submission.PlanRun = runID
		c.Approved, err = p.PlanViews(l.Context(), runID)
		return err
	})
}

func (l *laptop) diff(stack string, streams ...string) error {
	return l.command(func(p plane.Plane) error {
		_, err := l.plan(p, streamStack(stack, streams...), true)
		return err
	})
}

// deploy takes the steps of `slipway deploy`.
func (l *laptop) deploy(stack string, streams ...string) error {
	return l.deployStacks(streamStack(stack, streams...))
}

func (l *laptop) deployStacks(stacks []*assembly.Stack) error {
	return l.command(func(p plane.Plane) error {
		c, err := l.plan(p, stacks, false)
		if err != nil {
			return err
		}
		runID, err := c.Start(l.Context())
		if err != nil {
			return err
		}
		var last runlog.Header
		err = c.Follow(l.Context(), runID, func(runID string, _ []plan.StackView) (err error) {
			last, err = p.Wait(l.Context(), runID)
			return err
		})
		if err == nil {
			_, err = c.RollBack(l.Context(), last)
		}
		return cmp.Or(err, failureOf(last))
	})
}

// withHolder calls f with the run that holds the lock of App, if there is one.
func (l *laptop) withHolder(f func(p plane.Plane, runID string) error) error {
	return l.command(func(p plane.Plane) error {
		held, err := p.States().ReadLock(l.Context(), "App", fakeaws.Region)
		if state.IsNotFound(err) {
			return nil
		}
		runID, _ := layout.RunOfOwner(held.Owner)
		return cmp.Or(err, f(p, runID))
	})
}

func (l *laptop) forceUnlock() error {
	return l.withHolder(func(p plane.Plane, runID string) error {
		revoking := p.Capabilities().Revoke(l.Context(), runID)
		_, err := p.States().ForceUnlock(l.Context(), "App", fakeaws.Region)
		return errors.Join(revoking, err)
	})
}

func (l *laptop) wantError(err error, text string) {
	l.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		l.Fatalf("got %v, want an error with %q", err, text)
	}
}

func (l *laptop) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// live returns the streams, each as "name tag", and the locks.
func (l *laptop) live() (streams, locks []string) {
	l.cloud.With(func(c *fakeaws.Contents) {
		for _, name := range slices.Sorted(maps.Keys(c.Streams)) {
			streams = append(streams, name+" "+c.Streams[name].Tags["v"])
		}
		locks = slices.DeleteFunc(slices.Collect(maps.Keys(c.Buckets[stateBucket])), func(key string) bool { return !strings.HasSuffix(key, "/lock.json") })
	})
	return streams, locks
}

func (l *laptop) want(locks int, streams ...string) {
	l.Helper()
	if live, held := l.live(); !slices.Equal(live, streams) || len(held) != locks {
		l.Errorf("the streams are %q and the locks are %q, want %q and %d locks", live, held, streams, locks)
	}
}

// onLaptop runs a test in virtual time, after a deploy of these streams as the stack App.
func onLaptop(t *testing.T, streams []string, test func(*laptop)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Hour) // A frozen request may outlive its command.
		l := &laptop{T: t, cloud: fakeaws.New(stateBucket), dir: t.TempDir()}
		l.must(l.deploy("App", streams...))
		time.Sleep(time.Minute)
		l.mu.Lock() // The deploy's last writes ran in the background.
		l.requests = 0
		l.mu.Unlock()
		test(l)
	})
}
