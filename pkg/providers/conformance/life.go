package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lab is a test fixture that creates resources in an emulator.
type lab struct {
	// open returns a fresh provider for a type, as if in a new process, or nil if the type has no provider.
	open    func(typeName string) provider.Provider
	clock   *clocktest.Fake
	wire    *Recorder
	tap     *tap
	account string
	region  string
	// yield sleeps in real time while an operation waits, so that the emulator can make progress.
	yield func(time.Duration)
	// plain has functions that create a test's dependencies by calling AWS directly. They are for types that Slipway has no SDK provider for.
	plain map[string]func(properties map[string]any) (id string, remove func() error, err error)
	// seed is part of the stack name and of the idempotency tokens, so that they differ from those of other test runs.
	seed string
	// broken is true once the emulator has dropped a connection.
	broken bool
	tokens int
	// waits counts the polls that made the same API call as the poll before, while waiting for the emulator. The count varies with the
	// emulator's speed.
	waits int
	// onAccount is true on AWS, and on AWS Emulator.
	onAccount bool
}

// life is a test fixture that creates, updates and deletes the resource of one case.
type life struct {
	*lab
	c Case
	// needs has the resources that the test case depends on, which are created before the resource under test.
	needs map[string]createdResource
	order []Need
	// all lists every resource of the tested type that createResource has created, including those that failed creates left behind.
	all []createdResource
}

type createdResource struct {
	id         string
	attributes map[string]any
	properties map[string]any
	// remove deletes the resource. It is set only if the resource was created without a provider, by a function in lab.plain.
	remove func() error
}

func (l *lab) token() string {
	l.tokens++
	return fmt.Sprintf("conf-%s-%d", l.seed, l.tokens)
}

// request returns a create request with a new operation ID.
func (l *life) request(typeName, logicalID string, properties map[string]any) provider.Request {
	token := l.token()
	return provider.Request{
		Account: l.account, Region: l.region, Stack: "Conf" + l.seed, LogicalID: logicalID, Type: typeName,
		Properties: properties, Token: token, Operation: token, Attempt: 1, WantAttributes: l.c.Attributes, Wait: provider.WaitFull,
	}
}

func (l *life) change(r createdResource, to map[string]any) provider.Request {
	req := l.request(l.c.Type, "Resource", to)
	req.PhysicalID = r.id
	req.Attributes = r.attributes
	req.Previous = r.properties
	// Removing the deletion protection property from the template normally leaves the protection enabled. A rollback is the exception,
	// because it restores the value in req.Former. Imitate a rollback, so that the provider disables the protection and the checks can delete
	// the resource.
	for _, name := range []string{"DeletionProtection", "DeletionProtectionEnabled", "DisableApiTermination"} {
		if sdk.Text(r.properties[name]) == "true" && to[name] == nil {
			req.Former = map[string]any{name: false}
		}
		if strings.HasPrefix(sdk.Text(r.properties[name]), "prevent-") && to[name] == nil {
			req.Former = map[string]any{name: "none"}
		}
	}
	return req
}

func (l *life) removal(typeName string, r createdResource) provider.Request {
	req := l.request(typeName, "Resource", nil)
	req.PhysicalID = r.id
	req.Attributes = r.attributes
	req.Previous = r.properties
	return req
}

type step func(context.Context, provider.Request) (provider.Progress, error)

// runStep calls a step and polls until it finishes. Each poll uses a new provider, as a new process would.
func (l *lab) runStep(do step, req provider.Request) (provider.Progress, error) {
	progress, err := do(context.Background(), req)
	for range 400 {
		if err != nil || progress.Done {
			return progress, err
		}
		progress, err = l.poll(req, progress)
	}
	return progress, errors.New("the operation does not end")
}

func (l *lab) poll(req provider.Request, p provider.Progress) (provider.Progress, error) {
	if p.Handle == nil {
		return p, errors.New("a step that is not done has no handle")
	}
	raw, err := json.Marshal(p.Handle)
	if err != nil {
		return p, err
	}
	var h provider.Handle
	if err := json.Unmarshal(raw, &h); err != nil {
		return p, err
	}
	l.clock.Advance(p.RetryAfter)
	l.yield(p.RetryAfter)
	before := len(l.wire.Calls())
	next, err := l.open(req.Type).Poll(context.Background(), req, h)
	if calls := l.wire.Calls(); before > 0 && len(calls) > before && repeatsLastCall(calls[before-1], calls[before]) {
		l.waits++
	}
	return next, err
}

// repeatsLastCall reports whether a call repeats the previous one, and both succeeded.
func repeatsLastCall(last, call WireCall) bool {
	return last.Operation == call.Operation && last.Err == nil && call.Err == nil
}

// provider returns a fresh provider for the case's type, as if in a new process.
func (l *life) provider() provider.Provider { return l.open(l.c.Type) }

func (l *life) createResource(req provider.Request) (createdResource, error) {
	p, err := l.runStep(l.open(req.Type).Create, req)
	r := createdResource{id: p.PhysicalID, attributes: p.Attributes, properties: req.Properties}
	if failure := new(provider.Error); errors.As(err, &failure) {
		r.id = failure.PhysicalID
	}
	if r.id != "" && req.Type == l.c.Type {
		l.all = append(l.all, r)
	}
	if err != nil {
		return createdResource{}, fmt.Errorf("creating %s: %w", req.Type, err)
	}
	return r, nil
}

// update updates a resource and checks its live properties. It then repeats the update and the check.
func (l *life) update(r createdResource, to map[string]any) (createdResource, error) {
	req := l.change(r, to)
	for _, when := range []string{"", " again"} {
		p, err := l.runStep(l.provider().Update, req)
		if err != nil {
			return r, fmt.Errorf("updating%s: %w", when, err)
		}
		if p.PhysicalID != r.id {
			return r, fmt.Errorf("updating%s made %s out of %s", when, p.PhysicalID, r.id)
		}
		if err := l.expect(r.id, to); err != nil {
			return r, fmt.Errorf("updating%s: %w", when, err)
		}
	}
	return createdResource{id: r.id, attributes: r.attributes, properties: to}, nil
}

// remove deletes a resource and checks that it is gone.
func (l *life) remove(r createdResource) error {
	if _, err := l.runStep(l.provider().Delete, l.removal(l.c.Type, r)); err != nil {
		return fmt.Errorf("deleting: %w", err)
	}
	return l.expectGone(r)
}

func (l *life) expectGone(r createdResource) error {
	req := l.removal(l.c.Type, r)
	snap, err := l.readWithRetry(req)
	if provider.IsNotFound(err) || l.c.Stays && err == nil {
		return nil
	}
	if err != nil {
		return fmt.Errorf("reading what is deleted: %w", err)
	}
	return fmt.Errorf("%s is still there: %v", r.id, slices.Sorted(maps.Keys(snap.Properties)))
}

// expect checks that a resource has the desired properties.
func (l *life) expect(id string, desired map[string]any) error {
	return l.eventually(func() error { return l.expectNow(id, desired) })
}

// eventually repeats a check for a few seconds of real time on an account, whose reads are eventually consistent.
func (l *life) eventually(check func() error) error {
	err := check()
	for try := 0; err != nil && l.onAccount && try < 10; try++ {
		time.Sleep(time.Second)
		err = check()
	}
	return err
}

func (l *life) expectNow(id string, desired map[string]any) error {
	live, err := l.read(id, desired)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(desired)) {
		if slices.Contains(l.c.Unread, name) {
			continue
		}
		if !sdk.Covers(l.c.Type, name, live[name], desired[name]) && !l.isRespelled(live[name], desired[name]) {
			return fmt.Errorf("%s reads %s, want %s", name, text(live[name]), text(desired[name]))
		}
	}
	if tags := text(live); strings.Contains(tags, sdk.MarkKey) {
		return errors.New("the mark can be read")
	}
	return nil
}

// isRespelled reports whether a live value is AWS's spelling of a wanted one, such as a list in another order. Emulators keep the spelling.
func (l *life) isRespelled(live, want any) bool {
	return l.onAccount && live != nil && want != nil && drift.Alike(want, live)
}

func (l *life) read(id string, recorded map[string]any) (map[string]any, error) {
	req := l.request(l.c.Type, "Resource", nil)
	req.PhysicalID = id
	req.Previous = recorded
	snap, err := l.readWithRetry(req)
	if err != nil {
		return nil, fmt.Errorf("reading: %w", err)
	}
	if snap.PhysicalID != id {
		return nil, fmt.Errorf("reading %s returns %s", id, snap.PhysicalID)
	}
	return snap.Properties, nil
}

// readWithRetry reads the resource, and retries if the emulator drops the connection.
func (l *life) readWithRetry(req provider.Request) (provider.Snapshot, error) {
	snap, err := l.provider().Read(context.Background(), req)
	for range 3 {
		if !provider.IsUnavailable(err) {
			break
		}
		snap, err = l.provider().Read(context.Background(), req)
	}
	return snap, err
}

// prepare creates the case's dependencies and resolves its references to them.
func (l *life) prepare() error {
	l.needs = map[string]createdResource{}
	for _, n := range l.c.Needs {
		v, err := resolve(n.Properties, l.ref)
		if err != nil {
			return err
		}
		properties, _ := v.(map[string]any)
		if properties == nil {
			properties = map[string]any{}
		}
		if l.open(n.Type) == nil {
			if l.plain == nil || l.plain[n.Type] == nil {
				return fmt.Errorf("%s, which %s needs, has no direct provider", n.Type, l.c.Name)
			}
			id, remove, err := l.plain[n.Type](properties)
			if err != nil {
				return fmt.Errorf("making what it needs: %w", err)
			}
			l.needs[n.ID] = createdResource{id: id, remove: remove}
			l.order = append(l.order, n)
			continue
		}
		r, err := l.createResource(l.request(n.Type, n.ID, properties))
		if err != nil {
			return fmt.Errorf("making what it needs: %w", err)
		}
		l.needs[n.ID] = r
		l.order = append(l.order, n)
		if n.Type == "AWS::S3::Bucket" && properties["Tags"] != nil {
			// Set the tags again with an update, because the moto emulator drops them in CreateBucket. The tags matter, because a bucket is
			// emptied before its deletion only if it has the auto-delete tag.
			req := l.request(n.Type, n.ID, properties)
			req.PhysicalID = r.id
			req.Previous = collections.Omit(properties, "Tags")
			if _, err := l.runStep(l.open(n.Type).Update, req); err != nil {
				return fmt.Errorf("tagging the bucket that it needs: %w", err)
			}
		}
	}
	for _, part := range []*map[string]any{&l.c.Properties, &l.c.Change, &l.c.Removed, &l.c.Replace} {
		v, err := resolve(*part, l.ref)
		if err != nil {
			return err
		}
		if *part, _ = v.(map[string]any); *part == nil {
			*part = map[string]any{}
		}
	}
	return nil
}

// cleanUpAfterFailure deletes the test case's resources and their dependencies after a failed check. Leftovers would disturb other checks,
// which count the emulator's resources. Errors are ignored, because the check's failure is already reported.
func (l *life) cleanUpAfterFailure() {
	for _, r := range slices.Backward(l.all) {
		_, _ = l.runStep(l.provider().Delete, l.removal(l.c.Type, r))
	}
	_ = l.deleteDependencies()
}

// deleteDependencies deletes the case's dependencies.
func (l *life) deleteDependencies() error {
	var first error
	for i := len(l.order) - 1; i >= 0; i-- {
		n := l.order[i]
		if remove := l.needs[n.ID].remove; remove != nil {
			if err := remove(); err != nil && first == nil {
				first = fmt.Errorf("deleting what it needed: %w", err)
			}
			continue
		}
		if _, err := l.runStep(l.open(n.Type).Delete, l.removal(n.Type, l.needs[n.ID])); err != nil && first == nil {
			first = fmt.Errorf("deleting what it needed: %w", err)
		}
	}
	return first
}

func (l *life) ref(id, attribute string) (any, error) {
	switch {
	case id == "AWS" && attribute == "" || strings.HasPrefix(id, "AWS::"):
		switch id {
		case "AWS::Region":
			return l.region, nil
		case "AWS::AccountId":
			return l.account, nil
		case "AWS::Partition":
			return "aws", nil
		}
	case id == "Seed":
		return l.seed, nil
	}
	r, ok := l.needs[id]
	if !ok {
		return nil, fmt.Errorf("there is no %s", id)
	}
	if attribute == "" {
		return r.id, nil
	}
	v := jsonvalue.Attribute(r.attributes, attribute)
	if v == nil {
		return nil, fmt.Errorf("%s has no %s", id, attribute)
	}
	return v, nil
}

func text(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return "no JSON"
	}
	return string(b)
}

func with(properties map[string]any, name string, value any) map[string]any {
	out := maps.Clone(properties)
	out[name] = value
	return out
}
