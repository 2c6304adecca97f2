package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// subject is one resource that the real Cloud Control provider manages in the sandbox. It also serves as the provider's client. It calls
// the sandbox without HTTP, because the tests that cover every resource type make many requests.
type subject struct {
	t      *testing.T
	s      *Sandbox
	typ    *schema.Type
	caller Caller
	id     string
	tokens int
	// filled lists the paths whose values the sandbox generated when it created the resource.
	filled []string
	// patch is the last patch that was sent.
	patch []cc.PatchOperation
	// failWith makes every create and update handler fail with this code before it has done anything.
	failWith cctypes.HandlerErrorCode
}

// newSubject returns a test resource of the given type. Each such resource gets its own sandbox account.
func newSubject(t *testing.T, s *Sandbox, typeName string, account int) *subject {
	t.Helper()
	typ, ok := schema.Lookup(typeName)
	if !ok {
		t.Fatalf("%s has no schema", typeName)
	}
	return &subject{t: t, s: s, typ: typ, caller: Caller{Account: fmt.Sprintf("1%011d", account), Region: DefaultRegion}}
}

func callSandbox[Out any](ctx context.Context, r *subject, operation string, in any) (*Out, error) {
	response, err := r.s.cloudControl(ctx, r.caller, operation, []byte(encode(in)))
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return nil, &smithy.GenericAPIError{Code: refusal.Code, Message: refusal.Message}
	}
	if err != nil {
		return nil, err
	}
	if e, ok := response.(map[string]any)["ProgressEvent"].(ProgressEvent); ok {
		response = map[string]any{"ProgressEvent": map[string]any{
			"Identifier": e.Identifier, "RequestToken": e.RequestToken, "Operation": e.Operation, "OperationStatus": e.OperationStatus,
			"ErrorCode": e.ErrorCode, "StatusMessage": e.StatusMessage,
		}}
	}
	out := new(Out)
	return out, json.Unmarshal([]byte(encode(response)), out)
}

type clientOption = func(*cloudcontrol.Options)

func (r *subject) failure(operation cctypes.Operation) *cctypes.ProgressEvent {
	return &cctypes.ProgressEvent{Operation: operation, OperationStatus: cctypes.OperationStatusFailed, ErrorCode: r.failWith, Identifier: &r.id}
}

func (r *subject) CreateResource(ctx context.Context, in *cloudcontrol.CreateResourceInput, _ ...clientOption) (*cloudcontrol.CreateResourceOutput, error) {
	if r.failWith != "" {
		return &cloudcontrol.CreateResourceOutput{ProgressEvent: r.failure(cctypes.OperationCreate)}, nil
	}
	return callSandbox[cloudcontrol.CreateResourceOutput](ctx, r, "CreateResource", in)
}

func (r *subject) UpdateResource(ctx context.Context, in *cloudcontrol.UpdateResourceInput, _ ...clientOption) (*cloudcontrol.UpdateResourceOutput, error) {
	if err := json.Unmarshal([]byte(*in.PatchDocument), &r.patch); err != nil {
		return nil, err
	}
	for _, op := range r.patch {
		if path := strings.Split(op.Path, "/")[1:]; livemodel.CreateOnly(r.typ, path) || r.typ.IsReadOnly(path) {
			r.t.Errorf("the patch names %s, want no create-only or read-only path", op.Path)
		}
	}
	if r.failWith != "" {
		return &cloudcontrol.UpdateResourceOutput{ProgressEvent: r.failure(cctypes.OperationUpdate)}, nil
	}
	return callSandbox[cloudcontrol.UpdateResourceOutput](ctx, r, "UpdateResource", in)
}

func (r *subject) DeleteResource(ctx context.Context, in *cloudcontrol.DeleteResourceInput, _ ...clientOption) (*cloudcontrol.DeleteResourceOutput, error) {
	return callSandbox[cloudcontrol.DeleteResourceOutput](ctx, r, "DeleteResource", in)
}

func (r *subject) GetResource(ctx context.Context, in *cloudcontrol.GetResourceInput, _ ...clientOption) (*cloudcontrol.GetResourceOutput, error) {
	return callSandbox[cloudcontrol.GetResourceOutput](ctx, r, "GetResource", in)
}

func (r *subject) GetResourceRequestStatus(ctx context.Context, in *cloudcontrol.GetResourceRequestStatusInput, _ ...clientOption) (*cloudcontrol.GetResourceRequestStatusOutput, error) {
	return callSandbox[cloudcontrol.GetResourceRequestStatusOutput](ctx, r, "GetResourceRequestStatus", in)
}

// run performs an operation and waits for it to finish. The operation is an update if the request has previous properties, and otherwise a
// create.
func (r *subject) run(req provider.Request) (provider.Progress, error) {
	p := &cc.Provider{Clock: r.s.clock, Client: func(string, string) cc.API { return r }}
	r.tokens++
	r.patch = nil
	req.Type = r.typ.Name
	req.Account = r.caller.Account
	req.Region = r.caller.Region
	req.Token = strconv.Itoa(r.tokens)
	start := p.Create
	if req.Previous != nil {
		start = p.Update
		req.PhysicalID = r.id
	}
	progress, err := start(r.t.Context(), req)
	for err == nil && !progress.Done {
		progress, err = p.Poll(r.t.Context(), req, *progress.Handle)
	}
	return progress, err
}

func (r *subject) create(properties map[string]any) {
	r.t.Helper()
	progress, err := r.run(provider.Request{Properties: properties})
	if err != nil {
		r.t.Fatalf("the create failed: %v", err)
	}
	r.id = progress.PhysicalID
	row, _, err := r.s.read(r.t.Context(), routeCloudControl, r.caller, r.typ.Name, r.id, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	r.filled = row.filled
}

// stored returns the resource's model, with its write-only properties.
func (r *subject) stored() map[string]any {
	r.t.Helper()
	_, model, err := r.s.read(r.t.Context(), routeCloudControl, r.caller, r.typ.Name, r.id, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	return model
}

// store overwrites the resource's model directly, to simulate a change that only AWS could make.
func (r *subject) store(model map[string]any) {
	r.t.Helper()
	err := r.s.db.update(r.t.Context(), func(tx *tx) error {
		return tx.exec(`UPDATE resources SET model = ?, filled = ? WHERE account = ? AND type = ? AND identifier = ?`,
			encode(model), encode(r.filled), r.caller.Account, r.typ.Name, r.id)
	})
	if err != nil {
		r.t.Fatal(err)
	}
}

// lacking compares got with want, and returns the paths of the leaf values that are missing from got.
func lacking(got, want any) []string {
	var paths []string
	jsonvalue.Walk(want, nil, func(path []string, leaf any) {
		if found, _ := jsonvalue.At(got, path); !jsonvalue.Equal(found, leaf) {
			paths = append(paths, strings.Join(path, "/"))
		}
	})
	return paths
}

// tally counts the outcomes of a test that covers many resource types.
type tally map[string]int

func (c tally) log(t *testing.T) {
	t.Helper()
	for _, outcome := range slices.Sorted(maps.Keys(c)) {
		t.Logf("%6d %s", c[outcome], outcome)
	}
}
