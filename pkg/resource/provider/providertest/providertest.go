// Package providertest is the conformance suite for provider.Provider. It checks what every implementation must do during a resource's
// lifecycle and after its deletion.
//
// A provider's test describes resources as cases and calls Run. The suite is independent of any service. It never sleeps: if the
// provider's operations take time, the test supplies a way to advance the time.
package providertest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Subject is the provider under test.
type Subject struct {
	// Open returns a fresh provider, to simulate a new process. The returned providers share nothing but the service that they call.
	Open    func(t *testing.T) provider.Provider
	Account string
	Region  string
	// Pass moves the fake service's clock forward by the given duration. It may be nil if operations take no time.
	Pass func(time.Duration)
	// Unsupported names a resource type that the provider can't provision.
	Unsupported string
	// Look reads a resource directly, for providers that don't support Read. It returns false if the resource does not exist. If Look is nil,
	// the suite uses Read.
	Look func(t *testing.T, req provider.Request) (map[string]any, bool)
}

// Case describes one resource for the suite to create, update and delete.
type Case struct {
	// Name distinguishes several test cases for the same resource type. It defaults to Type.
	Name string
	Type string
	// Properties are the properties of the create.
	Properties map[string]any
	// Named is true if the properties include a name that must be unique. Otherwise two creates result in two resources.
	Named bool
	// Change holds new values for mutable properties, and may include properties that are not in Properties. The suite applies and reverts the
	// changes, first one at a time and then all together.
	Change map[string]any
	// Optional lists the keys of Properties that have no default value. The suite removes such a property in an update, and checks that the
	// live resource no longer has it.
	Optional []string
	// Resets has the value that a property must have after its removal, if the provider resets it.
	Resets map[string]any
	// Unrestored lists the keys of Change that the provider can't remove, and must report after a rollback.
	Unrestored []string
	// CreateOnly holds a changed value for a property that can't be changed in place.
	CreateOnly map[string]any
	// Invalid maps a property to a value that the service must reject.
	Invalid map[string]any
	// Attributes are names of attributes that must have a value after a create, in dotted form.
	Attributes []string
	// HeldBy is optional. It returns a second resource that refers to this one, so that this one can't be deleted. Its argument is this
	// resource's attributes.
	HeldBy func(attributes map[string]any) Case
}

// Run tests the lifecycle of every case, and the parts of the Provider contract that need no resource.
func Run(t *testing.T, s Subject, cases []Case) {
	t.Helper()
	if s.Pass == nil {
		s.Pass = func(time.Duration) {}
	}
	for _, c := range cases {
		name := cmp.Or(c.Name, c.Type)
		t.Run(name, func(t *testing.T) {
			l := &lifecycleTest{T: t, s: s, c: c, p: s.Open(t), tokens: new(int)}
			t.Run("life", func(t *testing.T) { l.at(t).runLifecycle() })
			t.Run("a resource that is gone", func(t *testing.T) { l.at(t).deletedOutOfBand() })
			t.Run("a crash before the answer", func(t *testing.T) { l.at(t).crash() })
			t.Run("a token used for something else", func(t *testing.T) { l.at(t).tokenConflict() })
			t.Run("two operations at once", func(t *testing.T) { l.at(t).busy() })
			t.Run("a call that is cut off", func(t *testing.T) { l.at(t).cancelledCall() })
			t.Run("a final snapshot", func(t *testing.T) { l.at(t).finalSnapshot() })
			if len(c.Invalid) > 0 {
				t.Run("invalid properties", func(t *testing.T) { l.at(t).invalid() })
			}
			if c.HeldBy != nil {
				t.Run("in use", func(t *testing.T) { l.at(t).inUse() })
			}
		})
	}
	t.Run("an unsupported type", func(t *testing.T) {
		p := s.Open(t)
		_, err := p.Create(context.Background(), provider.Request{
			Account: s.Account, Region: s.Region, Stack: "Stack", LogicalID: "Resource", Type: s.Unsupported,
			Properties: map[string]any{}, Token: "unsupported", Attempt: 1,
		})
		if !provider.IsUnsupported(err) {
			t.Errorf("creating a %s: %v", s.Unsupported, err)
		}
	})
	t.Run("a handle of another provider or release", func(t *testing.T) {
		p := s.Open(t)
		for _, h := range []provider.Handle{
			{}, {Version: 999, Provider: "elsewhere", Data: json.RawMessage(`{}`)},
			{Version: 1, Provider: "elsewhere", Data: json.RawMessage(`{"requestToken":"x"}`)}, {Version: 1, Data: json.RawMessage(`[`)},
		} {
			req := provider.Request{Account: s.Account, Region: s.Region, LogicalID: "Resource", Type: cases[0].Type}
			if _, err := p.Poll(context.Background(), req, h); err == nil || provider.Retryable(err) || provider.IsNotFound(err) {
				t.Errorf("polling with %+v: %v", h, err)
			}
		}
	})
}

// lifecycleTest runs the create, update and delete checks for one test resource (a Case).
type lifecycleTest struct {
	*testing.T
	s      Subject
	c      Case
	p      provider.Provider
	tokens *int // tokens counts the client tokens generated so far. All requests for one test resource share the counter.
}

func (l *lifecycleTest) at(t *testing.T) *lifecycleTest {
	next := *l
	next.T = t
	return &next
}

// token returns a new client token.
func (l *lifecycleTest) token() string {
	*l.tokens++
	sum := sha256.Sum256([]byte(l.c.Type + "\x00" + l.c.Name))
	return fmt.Sprintf("%x-%d", sum[:16], *l.tokens)
}

func (l *lifecycleTest) request(token string) provider.Request {
	return provider.Request{
		Account: l.s.Account, Region: l.s.Region, Stack: "Stack", LogicalID: "Resource", Type: l.c.Type,
		Properties: format.Clone(l.c.Properties), Token: token, Attempt: 1, WantAttributes: l.c.Attributes,
	}
}

// change is the request to update a resource from one set of properties to another.
func (l *lifecycleTest) change(r createdResource, previous, desired map[string]any) provider.Request {
	req := l.request(l.token())
	req.PhysicalID = r.id
	req.Attributes = r.attributes
	req.Previous = format.Clone(previous)
	req.Properties = format.Clone(desired)
	return req
}

func (l *lifecycleTest) removal(r createdResource, properties map[string]any) provider.Request {
	req := l.change(r, properties, nil)
	req.Properties = nil
	return req
}

// createdResource has the ID and the attributes of a created resource.
type createdResource struct {
	id         string
	attributes map[string]any
}

type step func(context.Context, provider.Request) (provider.Progress, error)

// runStep calls a provider's Create, Update or Delete, and polls until the operation finishes. Each poll simulates a new process: it uses a
// new provider, and a copy of the polling token (provider.Handle) that has been encoded and decoded.
func (l *lifecycleTest) runStep(do step, req provider.Request) (provider.Progress, error) {
	l.Helper()
	progress, err := do(context.Background(), req)
	for range 1000 {
		if err != nil || progress.Done {
			l.checkEnd(progress, err)
			return progress, err
		}
		progress, err = l.poll(req, progress)
	}
	l.Fatal("the operation does not end")
	return progress, err
}

func (l *lifecycleTest) poll(req provider.Request, progress provider.Progress) (provider.Progress, error) {
	l.Helper()
	if progress.Handle == nil {
		l.Fatal("a step that is not done has no handle")
	}
	if progress.RetryAfter < 0 || progress.RetryAfter > 10*time.Minute {
		l.Errorf("the next poll is due in %s", progress.RetryAfter)
	}
	l.s.Pass(max(progress.RetryAfter, time.Second))
	stored, err := json.Marshal(progress.Handle)
	if err != nil {
		l.Fatal(err)
	}
	var h provider.Handle
	if err := json.Unmarshal(stored, &h); err != nil {
		l.Fatal(err)
	}
	return l.s.Open(l.T).Poll(context.Background(), req, h)
}

func (l *lifecycleTest) checkEnd(p provider.Progress, err error) {
	l.Helper()
	if err != nil && (p.Done || p.Handle != nil) {
		l.Errorf("a failed step returns %+v", p)
	}
	if err == nil && p.Handle != nil {
		l.Error("a step that is done has a handle")
	}
}

// must is like runStep, but fails the test on an error.
func (l *lifecycleTest) must(do step, req provider.Request) createdResource {
	l.Helper()
	p, err := l.runStep(do, req)
	if err != nil {
		l.Fatalf("%s: %v", l.c.Type, err)
	}
	if p.PhysicalID == "" {
		l.Fatal("there is no physical id")
	}
	return createdResource{p.PhysicalID, p.Attributes}
}

// readProperties reads a resource's properties.
func (l *lifecycleTest) readProperties(r createdResource) (map[string]any, bool) {
	l.Helper()
	req := l.request("")
	req.PhysicalID = r.id
	req.Properties = nil
	if l.s.Look != nil {
		return l.s.Look(l.T, req)
	}
	snap, err := l.p.Read(context.Background(), req)
	if provider.IsNotFound(err) {
		return nil, false
	}
	if err != nil {
		l.Fatalf("reading: %v", err)
	}
	if snap.PhysicalID != r.id {
		l.Errorf("reading %s returns %s", r.id, snap.PhysicalID)
	}
	return snap.Properties, true
}

// expect checks that a resource has the desired properties. It ignores write-only properties.
func (l *lifecycleTest) expect(r createdResource, when string, desired map[string]any) {
	l.Helper()
	live, found := l.readProperties(r)
	if !found {
		l.Fatalf("%s: the resource is not there", when)
	}
	t, ok := schema.Lookup(l.c.Type)
	if !ok {
		t = &schema.Type{}
	}
	for name, want := range desired {
		if diff := missing(t, []string{name}, want, live[name]); diff != "" {
			l.Errorf("%s: %s", when, diff)
		}
	}
}
