package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/cputime"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/tools/schedule"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	directmode "github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// pause is how long to wait after each command. The wait lets the control plane finish its executions, so that all their requests are
// counted.
const pause = 2 * time.Minute

// deployed has the measurements of one command.
type deployed struct {
	began, ended time.Time
	processor    time.Duration
	spans        []span
	schedule     schedule.Comparison
}

// deploy runs `slipway deploy --yes` or `slipway destroy --yes` for a scenario.
func (w *world) deploy(s scenario) (deployed, error) {
	ctx := context.Background()
	if w.mode == cold {
		w.functions.retire()
	}
	output, err := os.Create(filepath.Join(w.dir, "output"))
	if err != nil {
		return deployed{}, err
	}
	defer output.Close()
	args := append([]string{"deploy", "--yes", "--app", s.dir}, s.flags...)
	if s.destroys {
		args[0] = "destroy"
	}
	if w.mode == direct {
		args = append(args, "--direct")
	}
	getenv := func(string) string { return "" }
	open := func(ctx context.Context, _ command.GlobalFlags) (plane.Plane, error) {
		return w.open(ctx, network{cloud: w.cloud, trace: w.trace, actor: caller, distance: w.distance})
	}
	env := &command.Environment{Streams: views.NewStreams(output, output, output, getenv), Getenv: getenv, Clock: clock.Real{}, Open: open}

	d := deployed{began: time.Now()}
	before := cputime.Used()
	code := command.Run(ctx, env, args)
	d.ended = time.Now()
	w.trace.add(span{start: d.began, actor: caller, kind: spanCommand, what: fmt.Sprint("exit code ", code)})
	time.Sleep(pause)
	d.processor, d.spans = cputime.Used()-before, w.trace.take()

	if code != 0 {
		printed, err := os.ReadFile(output.Name())
		return d, errors.Join(fmt.Errorf("the command exited with %d:\n%s", code, printed), err)
	}
	if conflicts := w.parents.Conflicts(); len(conflicts) > 0 {
		return d, fmt.Errorf("%d writes have collided, the first on %s", len(conflicts), conflicts[0])
	}
	if d.schedule, err = w.compare(ctx, s, d.began); err == nil && d.schedule.Operations != s.operations {
		err = fmt.Errorf("the deploy changed %d resources instead of %d", d.schedule.Operations, s.operations)
	}
	return d, err
}

// open returns the Plane (the backend that runs a command) for the mode being measured: --direct or a control plane. It opens the
// Plane in the same way as the command line does.
func (w *world) open(ctx context.Context, transport http.RoundTripper) (plane.Plane, error) {
	cfg := fakeplane.Config(transport)
	if w.mode != direct {
		return remote.Open(ctx, cfg, "")
	}
	p, err := directmode.Open(ctx, directmode.Options{Config: cfg, Bucket: statebucket.Choice{Bucket: fakeplane.StateBucket}, Dir: w.dir})
	if err != nil {
		return nil, err
	}
	p.Engine.Providers = providers(transport)
	return p, nil
}

// compare measures how far the timing of a deploy's resource operations is from the ideal schedule. It considers only the operations after
// the time since. The requests that compare itself sends have no simulated latency and are not recorded.
func (w *world) compare(ctx context.Context, s scenario, since time.Time) (c schedule.Comparison, err error) {
	asm, err := assembly.Read(cmp.Or(s.idealDir, s.dir))
	if err != nil {
		return c, err
	}
	cfg := fakeplane.Config(w.cloud)
	var log runlog.Store = &dynamo.Store{
		Client: dynamodb.NewFromConfig(cfg), Table: fakeplane.Table, Objects: &s3store.Store{Client: s3store.NewClient(cfg, ""), Bucket: fakeplane.StateBucket},
	}
	if w.mode == direct {
		p, openErr := w.open(ctx, w.cloud)
		if openErr != nil {
			return c, openErr
		}
		defer func() { err = errors.Join(err, p.Close()) }()
		log = p.Log()
	}
	runs, err := log.ListRuns(ctx, runlog.Filter{})
	if err != nil {
		return c, err
	}
	runs = slices.DeleteFunc(runs, func(h runlog.Header) bool { return h.CreatedAt.Before(since) })
	return schedule.Compare(ctx, log, runs, w.sandbox, asm.Stacks...)
}
