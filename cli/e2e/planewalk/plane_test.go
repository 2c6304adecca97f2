//go:build !localonly

package planewalk

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// person is the aws:userid of a caller.
type person string

const (
	developer person = "AROADEVELOPER:ann"
	approver  person = "AROAAPPROVER:bob"
)

func (p person) String() string {
	return strings.ToLower(strings.TrimPrefix(strings.Split(string(p), ":")[0], "AROA"))
}

// approvalTime is how long the requests of rules and of rollouts wait for a decision.
const approvalTime = 3 * time.Hour

// controlPlane is a control plane on the fake AWS. Its state bucket and its table are in memory, because requests would take most of a
// walk's processor time.
type controlPlane struct {
	*testing.T
	aws       *fakeaws.Cloud
	functions *fakeplane.Plane
	engine    *run.Engine
	runs      *orderedLog
	uploads   int
}

func newControlPlane(t *testing.T, resources *cloud) *controlPlane {
	p := &controlPlane{T: t, aws: fakeaws.New(fakeplane.StateBucket, fakeplane.UploadsBucket), runs: &orderedLog{}}
	p.aws.Handle("monitoring", resources)
	functions, err := fakeplane.New(p.aws, fakeplane.Config(p.aws), t.TempDir())
	p.check(err)
	t.Cleanup(func() { p.check(functions.Close()) })

	objects := &memory.Objects{}
	e := functions.Engine
	e.Objects = ahead.Store{Store: once.New(objects, 32<<20, run.WrittenOnce)}
	e.States.Objects = e.Objects
	e.Vault.Objects = objects
	e.Log = p.runs

	e.Providers = &provider.Registry{Fallback: resources}
	e.Lookups = run.Lookups{}
	e.CloudFormation = nil
	e.AssetTargets = nil
	p.functions = functions
	p.engine = e
	return p
}

func (p *controlPlane) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// putPolicy stores the admission policy. With needsApproval, each change of production waits for the approver.
func (p *controlPlane) putPolicy(needsApproval bool, freezes []string) {
	team := func(e environment, more string) string {
		return fmt.Sprintf(`{"principals": [%q], "inboxes": ["app"], "stacks": ["*"], "accounts": [%q], "commands": ["*"], "options": ["*"],
			"roles": [{"arn": %q}]%s}`, string(developer), e.account, e.role(), more)
	}
	approval := ""
	if needsApproval {
		approval = fmt.Sprintf(`, "approval": {"by": [%q], "expires": "%.0fh"}`, string(approver), approvalTime.Hours())
	}

	policy := fmt.Sprintf(`{"version": 1, "freezes": [%s], "rules": [%s, %s,
		{"principals": [%q], "stacks": ["*"], "accounts": ["*"], "commands": ["approve"]}]}`,
		strings.Join(freezes, ", "), team(development, ""), team(production, approval), string(approver))
	_, err := p.engine.Objects.Put(p.Context(), layout.PolicyKey, []byte(policy), objectstore.Condition{})
	p.check(err)
}

// as returns a person's client. region is the default for stacks without an env.
func (p *controlPlane) as(who person, region string) *remote.Plane {
	client := remote.Connect(fakeplane.Config(p.aws), descriptor.Descriptor{
		Account: fakeaws.Account, Region: fakeaws.Region, StateMachine: fakeplane.RunMachine, RolloutStateMachine: fakeplane.RolloutMachine,
		Table: fakeplane.Table, StateBucket: fakeplane.StateBucket, UploadsBucket: fakeplane.UploadsBucket, VaultKey: fakeplane.VaultKey,
	}, string(who))
	client.Region = cmp.Or(region, fakeaws.Region)
	client.Runs = p.runs
	return client
}

// sweep lets the janitor recover the runs whose executions have been stopped.
func (p *controlPlane) sweep() {
	_, err := p.functions.Janitor(p.Context(), fmt.Appendf(nil, `{"action": %q}`, run.ActionSweep))
	p.check(err)
}

// outcome is the result of a command.
type outcome struct {
	code           int
	stdout, stderr string
}

// command runs a command line in a checkout of the given commit.
func (p *controlPlane) command(who person, commit string, args ...string) outcome {
	var stdout, stderr strings.Builder
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &stdout}, Err: views.Stream{Writer: &stderr}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" },
		Clock:   clock.Real{},
		Open: func(_ context.Context, g command.GlobalFlags) (plane.Plane, error) {
			return checkout{p.as(who, g.Region), commit}, nil
		},
	}

	ctx, cancel := context.WithTimeout(p.Context(), 5*time.Minute)
	defer cancel()
	code := command.Run(ctx, env, args)
	return outcome{code, stdout.String(), stderr.String()}
}

// checkout adds the commit that a command would get from Git. Walks share their process, and so its working directory.
type checkout struct {
	*remote.Plane
	commit string
}

func (c checkout) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	sub.Commit = c.commit
	return c.Plane.Submit(ctx, asm, stacks, sub)
}

func (c checkout) Capabilities() plane.Capabilities {
	capabilities := c.Plane.Capabilities()
	capabilities.Rollouts = checkoutRollouts{capabilities.Rollouts, c.commit}
	return capabilities
}

type checkoutRollouts struct {
	plane.Rollouts
	commit string
}

func (c checkoutRollouts) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) error {
	if asm != nil {
		o.Origin.Commit = c.commit
	}
	return c.Rollouts.Begin(ctx, o, secrets, asm)
}

// upload puts an archive into the inbox, and delivers its event. It returns the ID of the upload's run.
func (p *controlPlane) upload(files map[string]string) string {
	var archive bytes.Buffer
	zipped := zip.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, err := zipped.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
		p.check(err)
		_, err = io.WriteString(file, files[name])
		p.check(err)
	}
	p.check(zipped.Close())

	// The fake S3 keeps one version of each object, and a rollout needs its archive for as long as it waits.
	p.uploads++
	key := fmt.Sprintf("inbox/app/%d.zip", p.uploads)
	object := fakeaws.NewObject(archive.Bytes())
	p.aws.With(func(c *fakeaws.Contents) { c.Buckets[fakeplane.UploadsBucket][key] = object })

	var event trigger.Event
	event.Detail.Bucket.Name = fakeplane.UploadsBucket
	event.Detail.Object.Key = key
	event.Detail.Object.VersionID = object.Version()
	event.Detail.Object.Sequencer = fmt.Sprintf("%016X", p.uploads)
	payload, err := json.Marshal(event)
	p.check(err)

	cfg := fakeplane.Config(p.aws)
	started, err := (&trigger.Trigger{
		Objects: s3store.NewClient(cfg, ""), Executions: sfn.NewFromConfig(cfg), Notices: p.engine.Objects, Clock: clock.Real{},
		Logger: slog.New(slog.DiscardHandler), Bucket: fakeplane.UploadsBucket, Account: fakeaws.Account, Machine: fakeplane.RunMachine,
	}).Handle(p.Context(), payload)
	p.check(err)
	return started.RunID
}

// orderedLog is a run log that knows the order in which runs have ended. In virtual time, many end at the same instant.
type orderedLog struct {
	memory.RunLog
	mu     sync.Mutex
	closed []string
}

func (l *orderedLog) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	return l.note(l.RunLog.CreateRun(ctx, h))
}

func (l *orderedLog) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	return l.note(l.RunLog.UpdateHeader(ctx, h))
}

func (l *orderedLog) note(h runlog.Header, err error) (runlog.Header, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && h.Status == runlog.StatusClosed && !slices.Contains(l.closed, h.RunID) {
		l.closed = append(l.closed, h.RunID)
	}
	return h, err
}

// ended returns the IDs of the runs that have ended, the earliest first.
func (l *orderedLog) ended() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.closed)
}
