package cloudcontrol

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func exception(code string) error { return &smithy.GenericAPIError{Code: code, Message: "hunter2"} }

// createToEnd polls a create until it ends.
func createToEnd(t *testing.T, s *scripted, req provider.Request) (provider.Progress, error) {
	progress, err := with(s).Create(t.Context(), req)
	for err == nil && !progress.Done {
		progress, err = with(s).Poll(t.Context(), req, *progress.Handle)
	}
	return progress, err
}

func TestAFailedCreateReportsOnlyItsOwnLeftoverResource(t *testing.T) {
	const topic = "arn:aws:sns:eu-west-1:123456789012:t1"
	free := exception("ResourceNotFoundException")
	for _, c := range []struct {
		name, typeName, properties, id string
		read                           error
		ours                           bool
	}{
		{"a free name", "AWS::ECS::Cluster", `{"ClusterName":"w1"}`, "w1", free, false},
		{"a taken name", "AWS::ECS::Cluster", `{"ClusterName":"w1"}`, "w1", nil, false},
		{"a name that the role may not read", "AWS::ECS::Cluster", `{"ClusterName":"w1"}`, "w1", exception("AccessDeniedException"), false},
		{"a name whose read keeps failing", "AWS::ECS::Cluster", `{"ClusterName":"w1"}`, "w1", exception("ServiceInternalErrorException"), false},
		{"a free ARN", "AWS::SNS::Topic", `{"TopicName":"t1"}`, topic, free, false},
		{"a taken ARN", "AWS::SNS::Topic", `{"TopicName":"t1"}`, topic, nil, false},
		{"another ARN than was read", "AWS::SNS::Topic", `{"TopicName":"t1"}`, "arn:aws:sns:::x/t1", free, false},
		{"a free custom name of a stateful resource", "AWS::SQS::Queue", `{"QueueName":"q"}`, queueURL, free, false},
		{"a generated ID", "AWS::EC2::VPC", `{}`, "vpc-0a1b2c3d", nil, true},
		{"a generated part", "AWS::ApiGateway::Resource", `{"RestApiId":"a1"}`, "a1|x7k2pq", nil, true},
		{"an ID that is joined from properties", "AWS::ApiGateway::UsagePlanKey", `{"KeyId":"k1","UsagePlanId":"u1"}`, "k1:u1", free, false},
		{"a name with its first build", "AWS::ImageBuilder::Component", `{"Name":"base","Version":"2.0.0"}`,
			"arn:aws:imagebuilder:eu-west-1:123456789012:component/base/2.0.0/1", free, false},
		{"a later revision", "AWS::ECS::TaskDefinition", `{"Family":"web"}`, "arn:aws:ecs:eu-west-1:123456789012:task-definition/web:7", free, true},
		{"the ID of the account", "AWS::Macie::Session", `{}`, "123456789012", free, false},
		{"a constant", "AWS::SecurityHub::Hub", `{}`, "arn:aws:securityhub:eu-west-1:123456789012:hub/default", free, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			req := provider.Request{Account: queue.Account, Region: queue.Region, Type: c.typeName, Properties: object(t, c.properties)}
			s := &scripted{event: failedEvent(types.OperationCreate, types.HandlerErrorCodeThrottling, c.id), model: `{}`, readErr: c.read}
			_, err := createToEnd(t, s, req)
			if failure, ok := errors.AsType[*provider.Error](err); !ok || (failure.PhysicalID == c.id) != c.ours {
				t.Errorf("got %#v, want a remnant: %t", err, c.ours)
			}
		})
	}
}

func TestAFailedCreateKeepsAResourceThatSomebodyElseMayHaveCreated(t *testing.T) {
	for _, c := range []struct {
		name, properties, nameEnd, id string
		code                          types.HandlerErrorCode
		ours                          bool
	}{
		{"a custom name", `{"LogGroupName":"orders"}`, "0a1b2c3d4e5f", "orders", types.HandlerErrorCodeInvalidRequest, false},
		{"a custom name in an older stack", `{"LogGroupName":"orders"}`, "", "orders", types.HandlerErrorCodeThrottling, false},
		{"a creation that was accepted", `{"LogGroupName":"orders"}`, "0a1b2c3d4e5f", "orders", types.HandlerErrorCodeNotStabilized, true},
		{"a generated name", `{}`, "0a1b2c3d4e5f", "/cdkd/Shop-Logs-0a1b2c3d4e5f", types.HandlerErrorCodeInvalidRequest, true},
		{"a generated name in an older stack", `{}`, "", "/cdkd/Shop-Logs", types.HandlerErrorCodeInvalidRequest, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			req := provider.Request{
				Account: queue.Account, Region: queue.Region, Stack: "Shop", LogicalID: "Logs", Type: "AWS::Logs::LogGroup",
				Properties: object(t, c.properties), NameEnd: c.nameEnd,
			}
			s := &scripted{event: failedEvent(types.OperationCreate, c.code, c.id), readErr: exception("ResourceNotFoundException")}
			named := provider.Named{Provider: with(s)}
			progress, err := named.Create(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			_, err = named.Poll(t.Context(), req, *progress.Handle)
			failure, ok := errors.AsType[*provider.Error](err)
			if !ok || (failure.PhysicalID == c.id) != c.ours || strings.Contains(failure.Message, "does not delete it") == c.ours {
				t.Errorf("got %#v, want a remnant: %t", err, c.ours)
			}
		})
	}
}

func TestACreateRemembersThatItsNameWasFree(t *testing.T) {
	s := &scripted{readErr: exception("ResourceNotFoundException")}
	first, err := with(s).Create(t.Context(), queue)
	if err != nil || first.PhysicalID != "" || slices.Contains(s.calls, "create") {
		t.Fatalf("got %+v, %v after %v, want a handle before the request", first, err, s.calls)
	}
	// The response to the request was lost, and the resource exists by now.
	s = &scripted{event: failedEvent(types.OperationCreate, types.HandlerErrorCodeNotStabilized, queueURL), model: `{}`}
	_, err = with(s).Poll(t.Context(), queue, *first.Handle)
	if failure, ok := errors.AsType[*provider.Error](err); !ok || failure.PhysicalID != queueURL {
		t.Errorf("got %#v, want the remnant %s", err, queueURL)
	}
}

func TestACreateInProgressDoesNotClaimATakenName(t *testing.T) {
	s := &scripted{event: event(types.OperationCreate, types.OperationStatusInProgress, queueURL), model: `{}`}
	if progress, err := with(s).Create(t.Context(), queue); err != nil || progress.PhysicalID != "" {
		t.Errorf("got %+v, %v, want no physical ID", progress, err)
	}
}

func TestAFailedReadCostsOnlyTheBaseline(t *testing.T) {
	req := gateway
	req.WantAttributes = []string{"InternetGatewayId"}
	s := &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "igw-1")}
	for _, code := range []string{"GeneralServiceException", "AccessDeniedException", "HandlerInternalFailureException", "ResourceNotFoundException"} {
		s.readErr = exception(code)
		got, err := createToEnd(t, s, req)
		if err != nil || got.Attributes["InternetGatewayId"] != "igw-1" || got.Observed != nil {
			t.Errorf("%s: got %+v, %v, want the identifier and no baseline", code, got, err)
		}
		if !strings.Contains(got.Warning, code) || strings.Contains(got.Warning, "hunter2") {
			t.Errorf("the warning is %q, want the code %s without AWS's message", got.Warning, code)
		}
	}
	req.Repeat = true
	if _, err := createToEnd(t, s, req); !provider.IsNotFound(err) {
		t.Errorf("a repeated create of a resource that is gone returned %v, want NotFound", err)
	}
}

func TestWhichFailedUpdatesHaveNoEffect(t *testing.T) {
	for _, c := range []struct {
		exception        string
		handler          types.HandlerErrorCode
		repeat, noEffect bool
	}{
		{exception: "ValidationException", noEffect: true},
		{exception: "AccessDeniedException", noEffect: true},
		{exception: "AccessDeniedException", repeat: true},
		{exception: "ServiceInternalErrorException"},
		{exception: "NotUpdatableException", noEffect: true},
		{handler: types.HandlerErrorCodeNotUpdatable, repeat: true, noEffect: true},
		{handler: types.HandlerErrorCodeInvalidRequest},
	} {
		s := &scripted{event: failedEvent(types.OperationUpdate, c.handler, queueURL), model: `{}`}
		if c.exception != "" {
			s.updateErrs = []error{exception(c.exception)}
		}
		req := queue
		req.Repeat = c.repeat
		_, err := with(s).Update(t.Context(), req)
		if failure, ok := errors.AsType[*provider.Error](err); !ok || failure.NoEffect != c.noEffect {
			t.Errorf("got %#v, want %+v", err, c)
		}
	}
}

func TestARepeatedUpdateWithAnotherPatchWaitsForTheFirst(t *testing.T) {
	conflict := exception("ClientTokenConflictException")
	s := &scripted{
		event: event(types.OperationUpdate, types.OperationStatusSuccess, queueURL), model: `{}`,
		updateErrs: []error{conflict, exception("ConcurrentOperationException"), conflict},
	}
	progress, err := with(s).Update(t.Context(), queue)
	if err != nil || progress.Handle == nil {
		t.Fatalf("got %+v, %v, want a handle", progress, err)
	}
	progress, err = with(s).Poll(t.Context(), queue, *progress.Handle)
	if err != nil || !progress.Done || s.token != "token-1-2" {
		t.Errorf("got %+v, %v under %s, want success under token-1-2", progress, err, s.token)
	}
}

func TestAnUpdateWaitsForTheRequestThatAForcedUnlockHasGivenUp(t *testing.T) {
	req := queue
	req.PhysicalID = queueURL
	req.Previous = object(t, `{"DelaySeconds":1}`)
	req.Properties = object(t, `{"DelaySeconds":2}`)
	req.Unfinished = &provider.Unfinished{Partial: true}
	busy := exception("ConcurrentOperationException")
	p := with(&scripted{model: `{"DelaySeconds":1}`, updateErrs: []error{busy, busy}})

	progress, err := p.Update(t.Context(), req)
	if progress.Waiting == "" {
		t.Fatalf("got %v, want a visible wait", err)
	}

	req.Stop = true
	_, err = p.Poll(t.Context(), req, *progress.Handle)
	if failure, _ := errors.AsType[*provider.Error](err); failure == nil || failure.Code != provider.CodeStopped {
		t.Errorf("a stopping run gets %v", err)
	}
}
