package cloudcontrol

import (
	"context"
	"errors"
	"testing"

	api "github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// noStatus is a fake Cloud Control API whose status requests fail.
type noStatus struct {
	*scripted
	err error
}

func (s noStatus) GetResourceRequestStatus(context.Context, *api.GetResourceRequestStatusInput, ...func(*api.Options)) (*api.GetResourceRequestStatusOutput, error) {
	return nil, s.err
}

// failedCreateOf polls the create of a VPC, whose CidrBlockAssociations the template needs, until it fails.
func failedCreateOf(t *testing.T, client API) *provider.Error {
	t.Helper()
	p := with(nil)
	p.Client = func(string, string) API { return client }
	req := provider.Request{Type: "AWS::EC2::VPC", LogicalID: "Vpc", Token: "token", WantAttributes: []string{"CidrBlockAssociations"}}

	progress, err := p.Create(t.Context(), req)
	for i := 0; err == nil && !progress.Done && i < 100; i++ {
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}

	failure, ok := errors.AsType[*provider.Error](err)
	if !ok {
		t.Fatalf("the create ends with %+v and %v, want a provider's error", progress, err)
	}
	return failure
}

// The engine deletes the resource of a failed create as a remnant, or forgets it, unless the error says that it is unfinished.
func TestNoFailedPollMakesARemnant(t *testing.T) {
	for code, repeated := range map[string]bool{"ThrottlingException": true, "ServiceInternalErrorException": true, "AccessDeniedException": false} {
		err := &smithy.GenericAPIError{Code: code}
		for name, client := range map[string]API{
			"the status request": noStatus{&scripted{event: event(types.OperationCreate, types.OperationStatusInProgress, "vpc-1")}, err},
			"the last read":      &scripted{event: event(types.OperationCreate, types.OperationStatusSuccess, "vpc-1"), readErr: err},
		} {
			t.Run(code+" in "+name, func(t *testing.T) {
				failure := failedCreateOf(t, client)

				if failure.Unfinished == nil {
					t.Errorf("the resource is not unfinished after %v", failure)
				}
				if failure.Undecided != repeated {
					t.Errorf("the engine repeats the poll: %t, want %t", failure.Undecided, repeated)
				}
			})
		}
	}
}
