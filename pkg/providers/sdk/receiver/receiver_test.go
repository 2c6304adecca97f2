package receiver

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type fakeEntry struct {
	Type     string
	Metadata json.RawMessage
}

// formation is a fake CloudFormation with at most one stack. A stack operation stays in progress until its wait condition is signalled,
// and other changes are rejected until then.
type formation struct {
	status                types.StackStatus
	body, previous        string
	description           string
	waiter, failure       string
	denied, loseResponses bool
	deniesCancel          bool
}

func rejected(message string) error {
	return &smithy.GenericAPIError{Code: "ValidationError", Message: message}
}

func entries(body string) map[string]fakeEntry {
	var t struct{ Resources map[string]fakeEntry }
	_ = json.Unmarshal([]byte(body), &t)
	return t.Resources
}

func (f *formation) change(body string, status types.StackStatus) error {
	f.previous = f.body
	f.body = body
	f.status = types.StackStatusUpdateComplete
	f.failure = ""
	for id, e := range entries(body) {
		was, existed := entries(f.previous)[id]
		if existed && (was.Type != e.Type || string(was.Metadata) != string(e.Metadata)) {
			return rejected("Update to resource type " + was.Type + " is not supported")
		}
		if !existed && e.Type == waiterType {
			f.waiter = id
			f.status = status
		}
	}
	if f.loseResponses {
		return &smithy.GenericAPIError{Code: "ServiceUnavailable", Fault: smithy.FaultServer}
	}
	return nil
}

func (f *formation) signal(failure string) {
	f.failure = failure
	if failure == "" {
		f.waiter = ""
		f.status = types.StackStatusUpdateComplete
	}
}

func (f *formation) DescribeStacks(context.Context, *cloudformation.DescribeStacksInput, ...func(*cloudformation.Options)) (*cloudformation.DescribeStacksOutput, error) {
	if f.status == "" {
		return nil, rejected("Stack with id App does not exist")
	}
	return &cloudformation.DescribeStacksOutput{Stacks: []types.Stack{{
		StackId: new("id"), StackStatus: f.status, Description: &f.description, Tags: []types.Tag{{Key: new(tagKey), Value: new("true")}},
	}}}, nil
}

func (f *formation) DescribeStackResource(_ context.Context, in *cloudformation.DescribeStackResourceInput, _ ...func(*cloudformation.Options)) (*cloudformation.DescribeStackResourceOutput, error) {
	e, found := entries(f.body)[*in.LogicalResourceId]
	if !found {
		return nil, rejected("Resource does not exist for stack App")
	}
	detail := &types.StackResourceDetail{ResourceStatus: types.ResourceStatusCreateComplete, Metadata: new(string(e.Metadata))}
	if f.waiter == *in.LogicalResourceId {
		detail.ResourceStatus = types.ResourceStatusCreateInProgress
		if f.failure != "" {
			detail.ResourceStatus = types.ResourceStatusCreateFailed
			detail.ResourceStatusReason = &f.failure
		}
	}
	return &cloudformation.DescribeStackResourceOutput{StackResourceDetail: detail}, nil
}

func (f *formation) GetTemplate(context.Context, *cloudformation.GetTemplateInput, ...func(*cloudformation.Options)) (*cloudformation.GetTemplateOutput, error) {
	return &cloudformation.GetTemplateOutput{TemplateBody: &f.body}, nil
}

func (f *formation) CreateStack(_ context.Context, in *cloudformation.CreateStackInput, _ ...func(*cloudformation.Options)) (*cloudformation.CreateStackOutput, error) {
	if f.denied {
		return nil, &smithy.GenericAPIError{Code: "AccessDenied", Message: "not authorized to perform: cloudformation:CreateStack"}
	}
	f.description = description
	return nil, f.change(*in.TemplateBody, types.StackStatusCreateInProgress)
}

func (f *formation) UpdateStack(_ context.Context, in *cloudformation.UpdateStackInput, _ ...func(*cloudformation.Options)) (*cloudformation.UpdateStackOutput, error) {
	if f.waiter != "" {
		return nil, rejected("Stack is in " + string(f.status) + " state and can not be updated")
	}
	return nil, f.change(*in.TemplateBody, types.StackStatusUpdateInProgress)
}

func (f *formation) CancelUpdateStack(context.Context, *cloudformation.CancelUpdateStackInput, ...func(*cloudformation.Options)) (*cloudformation.CancelUpdateStackOutput, error) {
	if f.deniesCancel {
		return nil, &smithy.GenericAPIError{Code: "AccessDenied"}
	}
	f.body = f.previous
	f.waiter = ""
	f.status = types.StackStatusUpdateRollbackComplete
	return &cloudformation.CancelUpdateStackOutput{}, nil
}

func (f *formation) DeleteStack(context.Context, *cloudformation.DeleteStackInput, ...func(*cloudformation.Options)) (*cloudformation.DeleteStackOutput, error) {
	f.body = ""
	f.waiter = ""
	f.status = ""
	return &cloudformation.DeleteStackOutput{}, nil
}

// hosts is a fake provider of instances. Its boot function simulates the startup of a new instance.
type hosts struct {
	provider.Provider
	boot     func(req provider.Request) error
	launched int
}

func (h *hosts) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	h.launched++
	return provider.Progress{Done: true, PhysicalID: "i-" + req.LogicalID}, h.boot(req)
}

func (*hosts) Update(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true}, nil
}

func (*hosts) Delete(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true}, nil
}

func (*hosts) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{Attributes: map[string]any{"PrivateIp": "10.0.0.1"}}, nil
}

type rig struct {
	*formation
	*hosts
	receiver Provider
	clock    *clocktest.Fake
}

func newRig() *rig {
	r := &rig{formation: &formation{}, hosts: &hosts{}, clock: clocktest.NewFake(time.Unix(1e9, 0))}
	r.boot = func(req provider.Request) error {
		if !strings.Contains(string(entries(r.body)[req.LogicalID].Metadata), "Init") {
			return errors.New("cfn-init found no metadata")
		}
		r.signal("")
		return nil
	}
	r.receiver = Provider{Provider: r.hosts, Clock: r.clock, Client: func(string, string) API { return r.formation }}
	return r
}

func (r *rig) do(t *testing.T, start func(context.Context, provider.Request) (provider.Progress, error), id string, s provider.Signals) (provider.Progress, error) {
	t.Helper()
	req := provider.Request{Stack: "App", LogicalID: id, Token: r.clock.Now().String(), Signals: &s, CreationPolicy: map[string]any{}}
	progress, err := start(t.Context(), req)
	for err == nil && !progress.Done {
		r.clock.Advance(progress.RetryAfter)
		progress, err = r.receiver.Poll(t.Context(), req, *progress.Handle)
	}
	return progress, err
}

var oneSignal = provider.Signals{Metadata: `{"Init":1}`, Count: 1, Timeout: time.Minute}

func TestTheFirstResourceCreatesTheReceiverAndTheLastDeletesIt(t *testing.T) {
	for _, lossy := range []bool{false, true} {
		r := newRig()
		r.loseResponses = lossy
		for _, step := range []struct {
			start   func(context.Context, provider.Request) (provider.Progress, error)
			id      string
			signals provider.Signals
			want    []string
		}{
			{r.receiver.Create, "A", oneSignal, []string{"A", anchorID}},
			{r.receiver.Create, "B", oneSignal, []string{"A", "B", anchorID}},
			{r.receiver.Create, "A", oneSignal, []string{"A", "B", anchorID}}, // a replacement waits for signals of its own
			{r.receiver.Update, "B", provider.Signals{Metadata: `{"Init":2}`}, []string{"A", "B", anchorID}},
			{r.receiver.Delete, "A", provider.Signals{}, []string{"B", anchorID}},
			{r.receiver.Delete, "B", provider.Signals{}, nil},
		} {
			progress, err := r.do(t, step.start, step.id, step.signals)
			if got := slices.Sorted(maps.Keys(entries(r.body))); err != nil || !slices.Equal(got, step.want) {
				t.Fatalf("lost responses %t, %s: the receiver has %v, want %v; %v", lossy, step.id, got, step.want, err)
			}
			noted, _ := progress.Attributes[provider.SignalsAttribute].(string)
			if served := string(entries(r.body)[step.id].Metadata); noted != step.signals.Metadata || !strings.Contains(served, strings.Trim(noted, "{}")) {
				t.Errorf("%s: the state has %q and the receiver %q, want %q", step.id, noted, served, step.signals.Metadata)
			}
		}
		if r.launched != 3 {
			t.Errorf("%d instances were launched, want 3", r.launched)
		}
	}
}

func TestACreateFailsWithoutItsSignalsAndFreesTheReceiver(t *testing.T) {
	for _, first := range []bool{true, false} {
		r := newRig()
		if !first {
			if _, err := r.do(t, r.receiver.Create, "Other", oneSignal); err != nil {
				t.Fatal(err)
			}
		}
		before := r.body
		r.boot = func(provider.Request) error { return nil }
		_, err := r.do(t, r.receiver.Create, "A", oneSignal)
		failure, _ := errors.AsType[*provider.Error](err)
		if failure == nil || failure.PhysicalID != "i-A" || !strings.Contains(failure.Message, "within 1m0s") || r.body != before || r.waiter != "" {
			t.Errorf("first %t: got %v, and the receiver is %s %s", first, err, r.status, r.body)
		}
	}
}

func TestAStoppingRunFailsTheWaitOnceItHasFreedTheReceiver(t *testing.T) {
	r := newRig()
	if _, err := r.do(t, r.receiver.Create, "Other", oneSignal); err != nil {
		t.Fatal(err)
	}
	r.boot = func(provider.Request) error { return nil }
	r.deniesCancel = true

	req := provider.Request{Stack: "App", LogicalID: "A", Token: "t", Signals: &oneSignal, Stop: true}
	progress, err := r.receiver.Create(t.Context(), req)
	for err == nil && progress.Waiting == "" {
		progress, err = r.receiver.Poll(t.Context(), req, *progress.Handle)
	}
	if !strings.Contains(progress.Waiting, "cloudformation:CancelUpdateStack is denied") {
		t.Fatalf("the wait says %q: %v", progress.Waiting, err)
	}

	r.deniesCancel = false
	_, err = r.receiver.Poll(t.Context(), req, *progress.Handle)
	if failure, _ := errors.AsType[*provider.Error](err); failure == nil || failure.Code != provider.CodeStopped {
		t.Errorf("got %v", err)
	}
	if r.waiter != "" {
		t.Error("the receiver still waits")
	}
}

func TestAFailureSignalFailsTheCreate(t *testing.T) {
	r := newRig()
	r.boot = func(provider.Request) error { r.signal("Received FAILURE signal with UniqueId i-A"); return nil }
	if _, err := r.do(t, r.receiver.Create, "A", oneSignal); err == nil || !strings.Contains(err.Error(), "FAILURE signal") {
		t.Errorf("got %v", err)
	}
}

func TestWithoutAReceiverNoInstanceStartsThatNeedsItsMetadata(t *testing.T) {
	r := newRig()
	*r.formation = formation{denied: true}
	r.boot = func(provider.Request) error { return errors.New("the instance has started") }

	_, err := r.do(t, r.receiver.Create, "A", oneSignal)

	if err == nil || !strings.Contains(err.Error(), "cloudformation:CreateStack") {
		t.Errorf("the error is %v, want it to name the denied action", err)
	}
}

func TestAnUpdateFailsWithoutAnEffectUntilItsMetadataIsServed(t *testing.T) {
	r := newRig()
	r.denied = true
	changed := provider.Signals{Metadata: `{"Init":2}`}

	_, err := r.do(t, r.receiver.Update, "A", changed)
	if failure, _ := errors.AsType[*provider.Error](err); failure == nil || !failure.NoEffect {
		t.Fatalf("the error is %v, want one without an effect", err)
	}

	r.denied = false
	if _, err := r.do(t, r.receiver.Update, "A", changed); err != nil {
		t.Fatal(err)
	}
	if served := string(entries(r.body)["A"].Metadata); !strings.Contains(served, `"Init":2`) {
		t.Errorf("the receiver serves %s", served)
	}
}

func TestWithoutAReceiverTheCreateWarnsAndWaitsForHealthChecks(t *testing.T) {
	for want, f := range map[string]formation{
		"cloudformation:CreateStack": {denied: true},
		"another stack named App":    {status: types.StackStatusCreateComplete, description: "theirs", body: "{}"},
	} {
		r := newRig()
		*r.formation = f
		r.boot = func(req provider.Request) error {
			if req.CreationPolicy == nil {
				return errors.New("the provider did not get the policy")
			}
			return nil
		}
		progress, err := r.do(t, r.receiver.Create, "A", provider.Signals{Metadata: "{}", Count: 1, Timeout: time.Minute})
		if err != nil || !strings.Contains(progress.Warning, want) || progress.Attributes[provider.SignalsAttribute] != nil || r.body != f.body {
			t.Errorf("%s: got %+v, %v, and the stack is %s", want, progress, err, r.body)
		}
	}
}
