package conformance

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// check is one test that runs for every case, such as "create" or "delete". Each check is a column in the table of results.
type check struct {
	name string
	run  func(*life) error
}

// checks lists all checks, in the order in which the table of results shows them. Each check creates and deletes its own resource.
var checks = []check{
	{"create", (*life).checkCreate},
	{"create again", (*life).checkRetriedCreate},
	{"another", (*life).checkSecondCreate},
	{"change", (*life).checkChange},
	{"remove", (*life).checkRemove},
	{"delete", (*life).checkDelete},
	{"lost answers", func(l *life) error { return l.eachCall(responseLost) }},
	{"5xx", func(l *life) error { return l.eachCall(serverError) }},
	{"throttled", func(l *life) error { return l.eachCall(throttled) }},
	{"crash", (*life).checkCrash},
	{"calls", (*life).checkCalls},
}

// checkCreate checks that a new resource has the desired properties and its attributes, that an empty update writes nothing, and that the
// resource can be replaced.
func (l *life) checkCreate() error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	if err := l.expect(r.id, l.c.Properties); err != nil {
		return err
	}
	for _, name := range l.c.Attributes {
		if jsonvalue.Attribute(r.attributes, name) == nil {
			return fmt.Errorf("there is no attribute %s", name)
		}
	}
	if err := l.checkUnchanged(r); err != nil {
		return err
	}
	return l.replace(r)
}

// checkRetriedCreate checks that a retried create returns the same resource, whether the retry reuses the token or is a new attempt.
func (l *life) checkRetriedCreate() error {
	if l.c.Once != "" {
		return l.checkOnce()
	}
	req := l.request(l.c.Type, "Resource", l.c.Properties)
	r, err := l.createResource(req)
	if err != nil {
		return err
	}
	req.Repeat = true
	again, err := l.createResource(req)
	if err != nil {
		return err
	}
	if again.id != r.id {
		return fmt.Errorf("the same create again made %s, the first one %s", again.id, r.id)
	}
	next := req
	next.Token = l.token()
	next.Attempt = 2
	if again, err = l.createResource(next); err != nil {
		return fmt.Errorf("the next attempt: %w", err)
	}
	if again.id != r.id {
		return fmt.Errorf("the next attempt made %s, the first one %s", again.id, r.id)
	}
	return l.remove(r)
}

// checkSecondCreate creates the same resource again, as an unrelated operation would. That must either create a second resource, or fail
// because the name is taken.
func (l *life) checkSecondCreate() error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	before, err := l.read(r.id, l.c.Properties)
	if err != nil {
		return err
	}
	other, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	var failure *provider.Error
	switch {
	case l.c.Named && !provider.IsAlreadyExists(err):
		return fmt.Errorf("a second create under the name answers: %w", orFine(err))
	case l.c.Named && errors.As(err, &failure) && failure.PhysicalID != "":
		return errors.New("the refused create claims the resource that was there before")
	case !l.c.Named && err != nil:
		return err
	case l.c.Shared:
		if other.id != r.id {
			return fmt.Errorf("a second create makes %s out of %s", other.id, r.id)
		}
	case !l.c.Named && other.id == r.id:
		return errors.New("a second create returns the first resource")
	case !l.c.Named:
		if err := l.remove(other); err != nil {
			return err
		}
	}
	after, err := l.read(r.id, l.c.Properties)
	if err != nil {
		return err
	}
	if text(before) != text(after) {
		return errors.New("the second create has touched the first resource")
	}
	return l.remove(r)
}

func orFine(err error) error {
	if err == nil {
		return errors.New("fine")
	}
	return err
}

// checkChange changes and reverts every mutable property, first alone and then all together. It also rolls the last change back.
func (l *life) checkChange() error {
	for _, name := range l.c.Irreversible {
		if err := l.checkIrreversibleChange(name); err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
	}

	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	reversible := collections.Omit(l.c.Change, l.c.Irreversible...)
	initial, err := l.read(r.id, l.c.Properties)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(reversible)) {
		if slices.Contains(l.c.Together, name) {
			continue
		}
		if r, err = l.update(r, with(l.c.Properties, name, l.c.Change[name])); err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
		if r, err = l.update(r, l.c.Properties); err != nil {
			return fmt.Errorf("changing %s back: %w", name, err)
		}
	}
	if r, err = l.update(r, collections.Merge(l.c.Properties, reversible)); err != nil {
		return fmt.Errorf("changing everything: %w", err)
	}
	if r, err = l.update(r, l.c.Properties); err != nil {
		return fmt.Errorf("changing everything back: %w", err)
	}
	if err := l.checkRollback(r, collections.Merge(l.c.Properties, l.c.Change), initial); err != nil {
		return fmt.Errorf("rolling back: %w", err)
	}
	return l.remove(r)
}

// checkIrreversibleChange changes one property of Case.Irreversible. It uses a resource of its own, because the change stays.
func (l *life) checkIrreversibleChange(name string) error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	if r, err = l.update(r, with(l.c.Properties, name, l.c.Change[name])); err != nil {
		return err
	}
	return l.remove(r)
}

// checkRollback updates a resource and reverts that as the engine would. initial has the live properties from before any update. The provider
// must report nothing as unrestored, except an added property that the service neither removes nor had a plain value for.
func (l *life) checkRollback(r createdResource, failed, initial map[string]any) error {
	if len(l.c.Change) == 0 {
		return nil
	}
	afterRemoval, err := l.read(r.id, r.properties)
	if err != nil {
		return err
	}
	if _, err := l.runStep(l.provider().Update, l.change(r, failed)); err != nil {
		return err
	}

	req := l.change(createdResource{id: r.id, attributes: r.attributes, properties: failed}, r.properties)
	req.Undoing = true
	req.Former = collections.Merge(formerValues(req, initial), req.Former)
	p, err := l.runStep(l.provider().Update, req)
	if err != nil || p.NotInForce == nil {
		return err
	}

	stays := func(name string) bool {
		_, isObject := initial[name].(map[string]any)
		differs := text(afterRemoval[name]) != text(initial[name]) && text(p.Observed[name]) != text(initial[name])
		return r.properties[name] == nil && (initial[name] == nil || isObject) && differs
	}
	if names := p.NotInForce.Properties; len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !stays(name) }) {
		return nil
	}
	return fmt.Errorf("%s is not restored: %s", strings.Join(p.NotInForce.Properties, ", "), p.NotInForce.Reason)
}

// formerValues returns provider.Request.Former for a rollback, given the live properties from before the update.
func formerValues(rollback provider.Request, live map[string]any) map[string]any {
	former := map[string]any{}
	for name := range rollback.Previous {
		if rollback.Properties[name] == nil {
			former[name] = live[name]
		}
	}
	for _, added := range provider.RemovedSettings(rollback.Type, provider.RouteSDK, rollback.Previous, rollback.Properties) {
		if value, _ := jsonvalue.Field(live, strings.Split(added.Path, ".")...); value != nil {
			former[added.Path] = value
		}
	}
	return former
}

// checkRemove checks that a removed property is reset or kept, as the case specifies.
func (l *life) checkRemove() error {
	full := l.c.withRemovable()
	r, err := l.createResource(l.request(l.c.Type, "Resource", full))
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(l.c.Removed)) {
		if full[name] == nil {
			return fmt.Errorf("%s can't be removed: the case gives it no value", name)
		}
		less := collections.Omit(full, name)
		if r, err = l.update(r, less); err != nil {
			return fmt.Errorf("removing %s: %w", name, err)
		}
		kept := provider.KeptWhenRemoved(l.c.Type, name, full[name])
		known := less
		if kept {
			// Keep the removed property in the read request. A provider may skip reading a property that the request does not mention.
			known = full
		}
		if err := l.eventually(func() error { return l.expectRemoved(r.id, name, known, kept) }); err != nil {
			return fmt.Errorf("removing %s: %w", name, err)
		}
		if r, err = l.update(r, full); err != nil {
			return fmt.Errorf("putting %s back: %w", name, err)
		}
	}
	return l.remove(r)
}

// expectRemoved checks the live value of a property that has left the template. known are the properties of the read.
func (l *life) expectRemoved(id, name string, known map[string]any, kept bool) error {
	live, err := l.read(id, known)
	if err != nil {
		return err
	}

	want := l.c.Removed[name]
	asWanted := text(live[name]) == text(want) || (kept && sdk.Covers(l.c.Type, name, live[name], want)) || l.isRespelled(live[name], want)
	if !slices.Contains(l.c.Unread, name) && !asWanted {
		return fmt.Errorf("it reads %s, want %s", text(live[name]), text(want))
	}
	return nil
}

// withRemovable returns the case's properties, with a value for each property of Case.Removed.
func (c Case) withRemovable() map[string]any {
	full := maps.Clone(c.Properties)
	for name, value := range c.Change {
		if full[name] == nil && c.has(name) {
			full[name] = value
		}
	}
	return full
}

func (c Case) has(name string) bool {
	_, ok := c.Removed[name]
	return ok
}

// checkDelete checks that a deleted resource is gone, that a second delete succeeds, and that the name can be reused.
func (l *life) checkDelete() error {
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	if err := l.remove(r); err != nil {
		return err
	}
	if err := l.remove(r); err != nil {
		return fmt.Errorf("again: %w", err)
	}
	if len(l.c.Change) > 0 && !l.c.Shared {
		name := slices.Sorted(maps.Keys(l.c.Change))[0]
		to := with(l.c.Properties, name, l.c.Change[name])
		_, err := l.runStep(l.provider().Update, l.change(r, to))
		if l.c.Heals {
			if err == nil {
				r.properties = to
				err = l.remove(r)
			}
			if err != nil {
				return fmt.Errorf("making what is gone again: %w", err)
			}
		} else if !provider.IsNotFound(err) {
			return fmt.Errorf("changing what is gone: %w", orFine(err))
		}
	}
	r, err = l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if l.onAccount && provider.KindOf(err) == provider.KindRecentlyDeleted {
		return nil // AWS keeps the name for a while, and the engine waits for it.
	}
	if err != nil {
		return fmt.Errorf("after the deletion: %w", err)
	}
	return l.remove(r)
}

// checkCalls checks the number of API calls per step. It does not count polls that only wait for the emulator.
func (l *life) checkCalls() error {
	reset := func() {
		l.wire.Reset()
		l.waits = 0
	}
	reset()
	count := func(what string, limit int) error {
		calls := l.wire.Calls()
		made := len(l.wire.Calls()) - l.waits
		reset()
		if made > limit {
			return fmt.Errorf("%s makes %d calls, at most %d are allowed: %v", what, made, limit, calls)
		}
		return nil
	}
	r, err := l.createResource(l.request(l.c.Type, "Resource", l.c.Properties))
	if err != nil {
		return err
	}
	if err := count("the create", l.c.Calls.Create); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(l.c.Change)) {
		if slices.Contains(l.c.Together, name) {
			continue
		}
		to := with(l.c.Properties, name, l.c.Change[name])
		limit := l.c.Calls.Update
		if _, replaces := resourcetype.ReplacingOf(l.c.Type); replaces { // Such an update begins with a whole read.
			reset()
			if _, err := l.read(r.id, r.properties); err != nil {
				return err
			}
			limit += len(l.wire.Calls())
		}
		reset()
		// If the emulator ignores the change, the provider keeps rereading the resource. The "change" check reports that problem.
		if _, err := l.runStep(l.provider().Update, l.change(r, to)); notApplied(err) {
			continue
		} else if err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
		if err := count("changing "+name, limit); err != nil {
			return err
		}
		r.properties = to
		if slices.Contains(l.c.Irreversible, name) {
			l.c.Properties = to
			continue
		}
		if _, err := l.runStep(l.provider().Update, l.change(r, l.c.Properties)); err != nil && !notApplied(err) {
			return fmt.Errorf("changing %s back: %w", name, err)
		}
		r.properties = l.c.Properties
	}
	reset()
	if _, err := l.runStep(l.provider().Delete, l.removal(l.c.Type, r)); err != nil {
		return err
	}
	limit := l.c.Calls.Delete
	if resourcetype.Of(l.c.Type).Lingers { // A read confirms that its name is free.
		limit++
	}
	return count("the deletion", limit)
}

func notApplied(err error) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && failure.Code == sdk.CodeNotApplied
}

func operations(calls []WireCall) []string {
	var names []string
	for _, c := range calls {
		names = append(names, c.Operation)
	}
	return names
}

// missingCall returns the last call that the emulator reported as not implemented, or "".
func missingCall(calls []WireCall) string {
	for _, c := range slices.Backward(calls) {
		if c.Answer != nil && unimplemented(c.Answer) {
			return c.Operation
		}
	}
	return ""
}

func unimplemented(err error) bool {
	var response *awshttp.ResponseError
	if errors.As(err, &response) && response.HTTPStatusCode() == http.StatusNotImplemented {
		return true
	}
	// For an unknown path, the server returns a web page instead of one of the service's errors.
	var malformed *smithy.DeserializationError
	if errors.As(err, &response) && response.HTTPStatusCode() == http.StatusNotFound && errors.As(err, &malformed) {
		return true
	}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		switch api.ErrorCode() {
		case "NotImplemented", "NotImplementedException", "InvalidAction", "UnknownOperationException", "UnknownOperation", "UnsupportedOperation":
			return true
		}
	}
	message := strings.ToLower(err.Error())
	return strings.Contains(message, "not been implemented") || strings.Contains(message, "not implemented") || strings.Contains(message, "not yet implemented") ||
		strings.Contains(message, "unknown action:") || strings.Contains(message, "nosuchresource: no route for")
}

// connectionBroken reports whether the connection closed without a response, which emulators do occasionally.
func connectionBroken(err error) bool {
	var network *net.OpError
	return errors.As(err, &network) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
