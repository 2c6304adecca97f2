package sim

import (
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// A workload is a resource that may not become stable. Each of its types stands for one kind of wait.
const (
	// A service accepts writes at any time. Only a full wait notices that its tasks crash.
	serviceType = "AWS::ECS::Service"
	// A stream stands for a database. It becomes stable in the end, and accepts no write until then.
	streamType = "AWS::Kinesis::Stream"
	// A group waits for signals when it is created, and spreads each later version in a rolling update.
	groupType = "AWS::AutoScaling::AutoScalingGroup"
)

// The text of a service is not in its tags, because a change of those starts no tasks.
var workloadKinds = []kind{
	{name: serviceType, text: "PlatformVersion", createOnly: "Role", route: provider.RouteSDK, attribute: "ServiceArn"},
	{name: streamType, text: "Tags", route: provider.RouteSDK, attribute: "Arn"},
	{name: groupType, text: "Tags", route: provider.RouteSDK, attribute: "AutoScalingGroupARN"},
}

// These times are far shorter than those of AWS, because each poll costs processor time.
const (
	workloadStart   = 8 * time.Second
	workloadPoll    = 15 * time.Second
	streamBusy      = 5 * time.Minute
	workloadTimeout = 7 * time.Minute
)

// hangMark is in the properties of a version that does not become stable.
const hangMark = "HANG"

// health is what the simulated cloud knows about a workload. The invariants use it instead of the engine's marks.
type health struct {
	// writtenBy is the run of the deployment that has made the last write.
	writtenBy string
	writtenAt time.Time
	readyAt   time.Time
	crashing  bool
	// repairedAt is the last time at which somebody has ended its crashes by hand.
	repairedAt time.Time
	// mixed is true from the start of a rolling update until one has completed.
	mixed bool
	// unfinished is true from a write until the provider has reported the success of an operation.
	unfinished bool
	// served is the text of the last version whose operation has succeeded.
	served string
	// text is that of the last write. earlier has the texts of the versions that have started tasks since the workload was last stable.
	// Unlike served, they don't depend on what an operation has reported.
	text, earlier string
	// usable is true once any operation has succeeded, even one that has not waited.
	usable bool
	// accepted is true once a deploy with --no-wait has succeeded, apart from its cleanup, while the workload was unfinished.
	accepted bool
	// established is true once a deploy of its stack has succeeded, so that no rollback deletes it.
	established bool
	// destroyed is true once a destroy has tried to delete the workload or its replacement. A deploy may complete that.
	destroyed bool
}

func (h health) ready(now time.Time) bool { return !h.crashing && !now.Before(h.readyAt) }

// running returns the texts of all versions that have tasks.
func (h health) running(now time.Time) string {
	switch {
	case h.ready(now):
		return h.text
	case h.crashing:
		return h.earlier
	}
	return h.earlier + " " + h.text
}

// serves reports whether any version has come up.
func (h health) serves(now time.Time) bool { return h.ready(now) || strings.TrimSpace(h.earlier) != "" }

// hangs reports whether a workload is unfinished and not stable.
func (h health) hangs(now time.Time) bool { return h.unfinished && (h.mixed || !h.ready(now)) }

// workload is the fake SDK provider of the workloads. It follows the contract of provider.Request.Stop.
type workload struct{ direct }

// workloadWait is the data of a workload's handle.
type workloadWait struct {
	ID       string
	Deadline time.Time
	// Blocked is true while an update waits until the resource accepts writes.
	Creates, Blocked, Wrote, Rolls bool
}

// Create implements provider.Provider.
func (d *workload) Create(ctx context.Context, req provider.Request) (out provider.Progress, err error) {
	err = d.write(ctx, "direct.Create", req, func() error {
		token := "direct " + req.Token
		if d.c.tokens[token] == nil {
			t, _ := d.c.create(ctx, req.Type, deepCopy(req.Properties), req.Token)
			d.restart(ctx, req, t)
		}

		out, err = d.progress(req, workloadWait{ID: d.c.tokens[token].id, Deadline: d.deadline(), Creates: true, Wrote: true})
		return err
	})
	return orZero(out, err)
}

// Update implements provider.Provider. Like a real provider, it sends nothing unless the request shows a difference.
func (d *workload) Update(ctx context.Context, req provider.Request) (out provider.Progress, err error) {
	err = d.write(ctx, "direct.Update", req, func() error {
		t := d.c.get(req.Type, req.PhysicalID)
		sent := d.c.tokens["direct "+req.Token] != nil
		rollsAgain := req.UpdatePolicy != nil && req.Unfinished != nil && req.Unfinished.Spreading
		wait := workloadWait{ID: req.PhysicalID, Deadline: d.deadline()}
		wait.Wrote = sent || rollsAgain || !reflect.DeepEqual(req.Previous, req.Properties)
		wait.Rolls = wait.Wrote && req.UpdatePolicy != nil

		switch {
		case t == nil || sent || !wait.Wrote:
		case t.typ == streamType && !t.health.ready(d.c.w.s.time()):
			wait.Blocked = true
		default:
			d.c.change(ctx, t, deepCopy(req.Properties))
			d.restart(ctx, req, t)
			t.health.mixed = t.health.mixed || wait.Rolls
		}

		out, err = d.progress(req, wait)
		return err
	})
	return orZero(out, err)
}

// Poll implements provider.Provider.
func (d *workload) Poll(ctx context.Context, req provider.Request, h provider.Handle) (out provider.Progress, err error) {
	var wait workloadWait
	if err := json.Unmarshal(h.Data, &wait); err != nil {
		return out, err
	}
	d.c.w.incident.checkPoll(ctx, req)
	if wait.Blocked {
		return d.Update(ctx, req)
	}

	err = d.c.call(d.p, provides, "direct.Poll", req.Type+" "+wait.ID, sdkFaults, unlessCancelled(ctx, func() error {
		out, err = d.progress(req, wait)
		return err
	}))
	return orZero(out, err)
}

// Read implements provider.Provider.
func (d *workload) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := d.direct.Read(ctx, req)
	if err == nil && req.Wait == provider.WaitFull {
		t := d.c.get(req.Type, req.PhysicalID)
		found.Unstable = !t.health.ready(d.c.w.s.time())
		found.Failing = t.typ == serviceType && t.health.crashing
	}
	return found, err
}

func (d *workload) deadline() time.Time { return d.c.w.s.time().Add(workloadTimeout) }

// restart records a write, after which a workload has to stabilize again.
func (d *workload) restart(ctx context.Context, req provider.Request, t *liveResource) {
	w := d.c.w
	d.c.tokens["direct "+req.Token] = &cloudRequest{id: t.id}

	bad := strings.Contains(textOf(t.typ, t.props), hangMark) || (req.Undoing && w.incident.revertsHang)
	t.health.earlier = t.health.running(w.s.time())
	t.health.text = textOf(t.typ, t.props)
	t.health.writtenBy = w.incident.requestOf(acting.Of(ctx).RunID).Root
	t.health.writtenAt = w.s.time()
	t.health.unfinished = true
	t.health.crashing = bad && t.typ != streamType
	t.health.readyAt = w.s.time().Add(workloadStart)
	if bad && t.typ == streamType {
		t.health.readyAt = w.s.time().Add(streamBusy)
	}
}

// progress returns the response to a request or a poll.
func (d *workload) progress(req provider.Request, wait workloadWait) (provider.Progress, error) {
	t := d.c.get(req.Type, wait.ID)
	if t == nil {
		return provider.Progress{}, providerError(provider.KindNotFound, "there is no "+wait.ID)
	}

	now := d.c.w.s.time()
	signals := wait.Creates && t.typ == groupType
	onlyReads := !signals && !wait.Blocked && !wait.Rolls
	awaited := req.Wait == provider.WaitFull || (req.Wait == provider.WaitDefault && t.typ == streamType)
	if t.health.ready(now) || (onlyReads && !awaited) {
		return d.succeed(req, wait, t), nil
	}
	d.c.w.incident.noteWait(req, wait)

	switch {
	case req.Stop && wait.Rolls:
		return provider.Progress{Done: true, Stopped: true, PhysicalID: t.id, Attributes: t.model()}, nil
	case req.Stop && !onlyReads:
		return provider.Progress{}, wait.failure(t, provider.CodeStopped)
	case now.After(wait.Deadline):
		return provider.Progress{}, wait.failure(t, "NotStabilized")
	}

	out := provider.Progress{
		PhysicalID: t.id, OnlyReads: onlyReads, RetryAfter: workloadPoll, Outstanding: provider.Outstanding{Deadline: wait.Deadline},
		Handle: &provider.Handle{Version: 1, Provider: "direct", Data: json.RawMessage(encodeJSON(wait)), Passive: onlyReads},
	}
	if wait.Rolls {
		out.Outstanding.Leaves = "the suspended scaling processes"
	}
	return out, nil
}

// succeed ends an operation. An unstable workload stays unfinished unless the operation has changed it under the usual waits.
func (d *workload) succeed(req provider.Request, wait workloadWait, t *liveResource) provider.Progress {
	out := d.done(t)
	out.Unstable = !t.health.ready(d.c.w.s.time())
	t.health.usable = true
	t.health.mixed = t.health.mixed && !wait.Rolls

	changed := wait.Wrote || (req.Unfinished != nil && req.Unfinished.Partial)
	usualWaits := !req.Undoing || req.Wait != provider.WaitNone
	if !t.health.mixed && (!out.Unstable || (changed && usualWaits)) {
		t.health.unfinished = false
		t.health.served = textOf(t.typ, t.props)
	}
	return out
}

// failure returns the error that ends a wait.
func (wait workloadWait) failure(t *liveResource, code string) error {
	failed := &provider.Error{Kind: provider.KindFailed, Code: code, Message: t.id + " is not stable", NoEffect: wait.Blocked}
	switch {
	case wait.Creates:
		failed.PhysicalID = t.id
		t.remnant = true
	case !wait.Blocked:
		failed.Unfinished = &provider.Unfinished{Spreading: wait.Rolls}
	}
	return failed
}
