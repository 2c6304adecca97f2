package cloudcontrol

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	api "github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// scripted is a fake Cloud Control API. It returns its event field for every write and status request, and its model or readErr field for
// every read.
type scripted struct {
	event   *types.ProgressEvent
	model   string
	readErr error
	// updateErrs are the errors of the next updates.
	updateErrs []error
	calls      []string
	patch      string
	desired    string
	token      string
}

func (s *scripted) CreateResource(_ context.Context, in *api.CreateResourceInput, _ ...func(*api.Options)) (*api.CreateResourceOutput, error) {
	s.calls = append(s.calls, "create")
	s.desired = *in.DesiredState
	s.token = *in.ClientToken
	return &api.CreateResourceOutput{ProgressEvent: s.event}, nil
}

func (s *scripted) UpdateResource(_ context.Context, in *api.UpdateResourceInput, _ ...func(*api.Options)) (*api.UpdateResourceOutput, error) {
	s.calls = append(s.calls, "update "+*in.Identifier)
	s.patch = *in.PatchDocument
	s.token = *in.ClientToken
	if len(s.updateErrs) > 0 {
		err := s.updateErrs[0]
		s.updateErrs = s.updateErrs[1:]
		return nil, err
	}
	return &api.UpdateResourceOutput{ProgressEvent: s.event}, nil
}

func (s *scripted) DeleteResource(_ context.Context, in *api.DeleteResourceInput, _ ...func(*api.Options)) (*api.DeleteResourceOutput, error) {
	s.calls = append(s.calls, "delete "+*in.Identifier)
	s.token = *in.ClientToken
	return &api.DeleteResourceOutput{ProgressEvent: s.event}, nil
}

func (s *scripted) GetResource(_ context.Context, in *api.GetResourceInput, _ ...func(*api.Options)) (*api.GetResourceOutput, error) {
	s.calls = append(s.calls, "get "+*in.Identifier)
	if s.readErr != nil {
		return nil, s.readErr
	}
	return &api.GetResourceOutput{ResourceDescription: &types.ResourceDescription{Identifier: in.Identifier, Properties: &s.model}}, nil
}

func (s *scripted) GetResourceRequestStatus(_ context.Context, in *api.GetResourceRequestStatusInput, _ ...func(*api.Options)) (*api.GetResourceRequestStatusOutput, error) {
	s.calls = append(s.calls, "status "+*in.RequestToken)
	return &api.GetResourceRequestStatusOutput{ProgressEvent: s.event}, nil
}

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func with(s *scripted) *Provider {
	return &Provider{Clock: clocktest.NewFake(now), Client: func(string, string) API { return s }}
}

func event(operation types.Operation, status types.OperationStatus, identifier string) *types.ProgressEvent {
	e := &types.ProgressEvent{Operation: operation, OperationStatus: status, RequestToken: ptr("request-1")}
	if identifier != "" {
		e.Identifier = &identifier
	}
	return e
}

func failedEvent(operation types.Operation, code types.HandlerErrorCode, identifier string) *types.ProgressEvent {
	e := event(operation, types.OperationStatusFailed, identifier)
	e.ErrorCode = code
	e.StatusMessage = ptr("what the handler says")
	return e
}

const queueURL = "https://sqs.eu-west-1.amazonaws.com/123456789012/q"

// gateway is a test request for a resource whose identifier AWS generates.
var gateway = provider.Request{Type: "AWS::EC2::InternetGateway", LogicalID: "Gateway", Token: "token-1"}

var queue = provider.Request{
	Account: "123456789012", Region: "eu-west-1",
	Type: "AWS::SQS::Queue", LogicalID: "Queue", Token: "token-1", Properties: map[string]any{"QueueName": "q", "DelaySeconds": "5"},
}

func TestAStepStartsARequestUnderItsToken(t *testing.T) {
	s := &scripted{event: event(types.OperationCreate, types.OperationStatusInProgress, "")}
	s.event.RetryAfter = ptr(now.Add(4 * time.Second))
	p, err := with(s).Create(t.Context(), queue)
	if err != nil || p.Done || p.Handle == nil || p.RetryAfter != 4*time.Second || p.PhysicalID != "" {
		t.Fatalf("got %+v, %v; want a handle, a delay of 4s and no physical ID", p, err)
	}
	if s.token != "token-1" || s.desired != `{"DelaySeconds":5,"QueueName":"q"}` {
		t.Errorf("token %q, desired state %s", s.token, s.desired)
	}
	if text := string(p.Handle.Data); !strings.Contains(text, "request-1") || strings.Contains(text, `"q"`) || p.Handle.Version != 1 {
		t.Errorf("the handle is %s, version %d", text, p.Handle.Version)
	}
	// RetryAfter is in the past, so the next poll is immediate.
	s.event.RetryAfter = ptr(now.Add(-time.Second))
	if p, err = with(s).Poll(t.Context(), queue, *p.Handle); err != nil || p.Done || p.RetryAfter != 0 {
		t.Errorf("got %+v, %v; want an unfinished operation without a delay", p, err)
	}
	// The event has no RetryAfter.
	s.event.RetryAfter = nil
	if p, err = with(s).Poll(t.Context(), queue, *p.Handle); err != nil || p.RetryAfter != time.Second {
		t.Errorf("got %+v, %v; want a delay of 1s", p, err)
	}
	s.event = event(types.OperationCreate, types.OperationStatusSuccess, "url")
	s.model = `{"Arn":"a","DelaySeconds":5}`
	if p, err = with(s).Poll(t.Context(), queue, *p.Handle); err != nil || !p.Done || p.PhysicalID != "url" || p.Attributes["Arn"] != "a" || p.Attributes["DelaySeconds"] != json.Number("5") {
		t.Errorf("got %+v, %v; want the finished resource url with its attributes", p, err)
	}
	if got := strings.Join(s.calls, ", "); got != "get "+queueURL+", create, status request-1, status request-1, status request-1, get url" {
		t.Errorf("the calls are %s", got)
	}
}

func TestAFailedStepNamesTheResourceThatItLeft(t *testing.T) {
	cases := []struct {
		name  string
		event *types.ProgressEvent
		kind  provider.Kind
		left  string
	}{
		{"a create that failed half way", failedEvent(types.OperationCreate, types.HandlerErrorCodeNotStabilized, "igw-0a1b"), provider.KindTimeout, "igw-0a1b"},
		{"a create that failed at once", failedEvent(types.OperationCreate, types.HandlerErrorCodeInvalidRequest, ""), provider.KindInvalid, ""},
		{"a create under a taken name", failedEvent(types.OperationCreate, types.HandlerErrorCodeAlreadyExists, "igw-0a1b"), provider.KindAlreadyExists, ""},
		{"a create while another operation runs", failedEvent(types.OperationCreate, types.HandlerErrorCodeResourceConflict, "igw-0a1b"), provider.KindConflict, ""},
		{"an update", failedEvent(types.OperationUpdate, types.HandlerErrorCodeNotStabilized, "igw-0a1b"), provider.KindTimeout, ""},
		{"a delete of what is in use", failedEvent(types.OperationDelete, types.HandlerErrorCodeResourceConflict, "igw-0a1b"), provider.KindDependencyViolation, ""},
		{"a create that was cancelled", event(types.OperationCreate, types.OperationStatusCancelComplete, "igw-0a1b"), provider.KindFailed, "igw-0a1b"},
		{"an update that was cancelled", event(types.OperationUpdate, types.OperationStatusCancelComplete, "igw-0a1b"), provider.KindFailed, ""},
		{"no event", nil, provider.KindUnavailable, ""},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := &scripted{event: c.event}
			req := gateway
			if c.event != nil && c.event.Operation != types.OperationCreate {
				req.PhysicalID = "igw-0a1b"
			}
			p, err := with(s).Poll(t.Context(), req, provider.Handle{Version: 1, Provider: "cloudcontrol", Data: json.RawMessage(`{"requestToken":"request-1"}`)})
			var e *provider.Error
			if !errors.As(err, &e) || e.Kind != c.kind || e.PhysicalID != c.left {
				t.Fatalf("%+v, %+v; want kind %s and %q left", p, e, c.kind, c.left)
			}
			if c.event != nil && e.RequestID != "request-1" {
				t.Errorf("the request is %q", e.RequestID)
			}
		})
	}
}

func TestDeletingAMissingResourceSucceeds(t *testing.T) {
	s := &scripted{event: failedEvent(types.OperationDelete, types.HandlerErrorCodeNotFound, "")}
	req := queue
	req.PhysicalID = "url"
	if p, err := with(s).Delete(t.Context(), req); err != nil || !p.Done || p.PhysicalID != "url" {
		t.Errorf("got %+v, %v; want a finished delete of url", p, err)
	}
}

func TestACancellationUnderWayIsPolled(t *testing.T) {
	s := &scripted{event: event(types.OperationCreate, types.OperationStatusCancelInProgress, "igw-0a1b")}
	if p, err := with(s).Create(t.Context(), gateway); err != nil || p.Handle == nil || p.PhysicalID != "igw-0a1b" {
		t.Errorf("got %+v, %v; want a handle for igw-0a1b", p, err)
	}
}

// If the request succeeds but a needed attribute can't be read, the operation fails. The request has still taken effect.
func TestAResourceThatCannotBeReadBack(t *testing.T) {
	vpc := provider.Request{Type: "AWS::EC2::VPC", Properties: map[string]any{"EnableDnsSupport": true}, WantAttributes: []string{"DefaultNetworkAcl"}}
	code := func(c string) error { return &smithy.GenericAPIError{Code: c, Message: "m"} }
	t.Run("not yet", func(t *testing.T) {
		s := &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "vpc-1"), readErr: code("ThrottlingException"), model: `{}`}
		p, err := with(s).Create(t.Context(), vpc)
		delays := []time.Duration{}
		for i := 0; err == nil && !p.Done && i < 3; i++ {
			delays = append(delays, p.RetryAfter)
			p, err = with(s).Poll(t.Context(), vpc, *p.Handle)
		}
		if err != nil || p.Done || p.PhysicalID != "vpc-1" || len(delays) != 3 || delays[0] != time.Second || delays[2] != 4*time.Second {
			t.Fatalf("%+v, %v, after %v", p, err, delays)
		}
		s.readErr = code("ResourceNotFoundException") // the resource is not visible yet, because of eventual consistency
		if p, err = with(s).Poll(t.Context(), vpc, *p.Handle); err != nil || p.Done {
			t.Fatalf("got %+v, %v; want an unfinished operation", p, err)
		}
		s.readErr = nil
		if p, err = with(s).Poll(t.Context(), vpc, *p.Handle); err != nil || !p.Done || p.PhysicalID != "vpc-1" {
			t.Errorf("got %+v, %v; want the finished resource vpc-1", p, err)
		}
	})
	t.Run("never", func(t *testing.T) {
		s := &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "vpc-1"), readErr: code("ThrottlingException")}
		p, err := with(s).Create(t.Context(), vpc)
		polls := 0
		for err == nil && polls < 100 {
			polls++
			p, err = with(s).Poll(t.Context(), vpc, *p.Handle)
		}
		var e *provider.Error
		if !errors.As(err, &e) || e.PhysicalID != "vpc-1" || e.Kind != provider.KindThrottled || polls != maxReads {
			t.Errorf("%+v after %d polls", e, polls)
		}
	})
	t.Run("without permission", func(t *testing.T) {
		s := &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "vpc-1"), readErr: code("AccessDeniedException")}
		_, err := with(s).Create(t.Context(), vpc)
		var e *provider.Error
		if !errors.As(err, &e) || e.PhysicalID != "vpc-1" || !provider.IsAccessDenied(err) {
			t.Errorf("got %+v, want AccessDenied with the physical ID vpc-1", e)
		}
	})
	t.Run("an update leaves nothing to name", func(t *testing.T) {
		s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, "vpc-1"), readErr: code("AccessDeniedException")}
		req := vpc
		req.PhysicalID = "vpc-1"
		req.Previous = map[string]any{}
		_, err := with(s).Update(t.Context(), req)
		var e *provider.Error
		if !errors.As(err, &e) || e.PhysicalID != "" || !provider.IsAccessDenied(err) {
			t.Errorf("got %+v, want AccessDenied without a physical ID", e)
		}
	})
	t.Run("a model that is no object", func(t *testing.T) {
		s := &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "vpc-1"), model: `[]`}
		_, err := with(s).Create(t.Context(), vpc)
		var e *provider.Error
		if !errors.As(err, &e) || e.PhysicalID != "vpc-1" || e.Kind != provider.KindFailed {
			t.Errorf("got %+v, want Failed with the physical ID vpc-1", e)
		}
	})
}

func TestAnUpdateSendsAPatch(t *testing.T) {
	s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, ""), model: `{"DelaySeconds":5}`}
	req := queue
	req.PhysicalID = "url"
	req.Previous = map[string]any{"QueueName": "q", "DelaySeconds": json.Number("4"), "VisibilityTimeout": "60"}
	p, err := with(s).Update(t.Context(), req)
	if err != nil || !p.Done || p.PhysicalID != "url" {
		t.Fatalf("got %+v, %v; want a finished update of url", p, err)
	}
	if want := `[{"op":"add","path":"/DelaySeconds","value":5},{"op":"add","path":"/VisibilityTimeout","value":60},{"op":"remove","path":"/VisibilityTimeout"}]`; s.patch != want || s.token != "token-1" {
		t.Errorf("the patch is %s under %s", s.patch, s.token)
	}
	// The state has "5" and the template has 5, so there is nothing to send.
	s.calls = nil
	req.Previous = req.Properties
	req.Properties = map[string]any{"QueueName": "q", "DelaySeconds": json.Number("5")}
	if p, err = with(s).Update(t.Context(), req); err != nil || !p.Done || strings.Join(s.calls, ", ") != "get url" {
		t.Errorf("got %+v, %v, %v; want a finished update that only reads", p, err, s.calls)
	}
}

func TestClientsAreCached(t *testing.T) {
	made := 0
	clients := Cached(func(account, region string) API { made++; return &scripted{model: account + region} })
	a, b, c := clients("1", "x"), clients("1", "x"), clients("1", "y")
	if a != b || a == c || clients("2", "x") == a || made != 3 {
		t.Errorf("%d clients were made", made)
	}
}

func TestADeletionWithAFinalSnapshotIsRefusedBeforeAnyCall(t *testing.T) {
	p := &Provider{Client: func(string, string) API { t.Fatal("Cloud Control was called"); return nil }}
	_, err := p.Delete(t.Context(), provider.Request{Type: "AWS::RDS::DBInstance", PhysicalID: "db", FinalSnapshot: "db-final"})
	if !provider.IsUnsupported(err) {
		t.Errorf("error %v", err)
	}
}

func TestDeletionProtectionIsReported(t *testing.T) {
	for _, code := range []types.HandlerErrorCode{types.HandlerErrorCodeInvalidRequest, types.HandlerErrorCodeGeneralServiceException, types.HandlerErrorCodeResourceConflict} {
		s := &scripted{event: failedEvent(types.OperationDelete, code, "db")}
		s.event.StatusMessage = ptr("Cannot delete protected DB Instance, please disable deletion protection and try again. (Service: Rds, Status Code: 400, Request ID: x)")
		_, err := with(s).Delete(t.Context(), provider.Request{Type: "AWS::RDS::DBInstance", PhysicalID: "db"})
		if provider.KindOf(err) != provider.KindProtected || provider.Retryable(err) || !strings.Contains(err.Error(), "turn the protection off in the template") {
			t.Errorf("%s: got %v, want a permanent Protected error with advice", code, err)
		}
	}
}

// After a secret is deleted without a recovery window, its name stays unavailable for minutes. During that time, a create gets the same
// error as for a deleted secret that can still be restored.
func TestASecretsNameThatIsBeingFreedIsTriedAgain(t *testing.T) {
	for _, code := range []types.HandlerErrorCode{types.HandlerErrorCodeInvalidRequest, types.HandlerErrorCodeGeneralServiceException, types.HandlerErrorCodeAlreadyExists} {
		e := failedEvent(types.OperationCreate, code, "")
		e.StatusMessage = ptr("You can't create this secret because a secret with this name is already scheduled for deletion. (Service: SecretsManager, Status Code: 400, Request ID: 1)")
		_, err := with(&scripted{event: e}).Create(t.Context(), provider.Request{
			Type: "AWS::SecretsManager::Secret", LogicalID: "Partner", Token: "token-1", Properties: map[string]any{"Name": "partner", "Type": "partner"},
		})
		if provider.KindOf(err) != provider.KindRecentlyDeleted || !provider.Retryable(err) || !strings.Contains(err.Error(), "restore it, or delete it without recovery") {
			t.Errorf("%s: got %v, want a retryable RecentlyDeleted error with advice", code, err)
		}
	}
}
