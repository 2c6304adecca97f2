package receiver

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// These identify a receiver stack.
const (
	tagKey      = signals.ReceiverTag
	description = signals.ReceiverDescription
	anchorID    = signals.ReceiverAnchor
)

const (
	metadataType = "AWS::CloudFormation::WaitConditionHandle"
	waiterType   = "AWS::CloudFormation::WaitCondition"
	// markKey is a key in the Metadata of each resource of the receiver stack. Its value is a `mark` struct, which identifies the content
	// that Slipway wrote to that resource.
	markKey = signals.MarkKey
)

type object = map[string]any

// API is the part of the CloudFormation client that is used.
type API interface {
	cloudformation.DescribeStacksAPIClient
	DescribeStackResource(context.Context, *cloudformation.DescribeStackResourceInput, ...func(*cloudformation.Options)) (*cloudformation.DescribeStackResourceOutput, error)
	GetTemplate(context.Context, *cloudformation.GetTemplateInput, ...func(*cloudformation.Options)) (*cloudformation.GetTemplateOutput, error)
	CreateStack(context.Context, *cloudformation.CreateStackInput, ...func(*cloudformation.Options)) (*cloudformation.CreateStackOutput, error)
	UpdateStack(context.Context, *cloudformation.UpdateStackInput, ...func(*cloudformation.Options)) (*cloudformation.UpdateStackOutput, error)
	CancelUpdateStack(context.Context, *cloudformation.CancelUpdateStackInput, ...func(*cloudformation.Options)) (*cloudformation.CancelUpdateStackOutput, error)
	DeleteStack(context.Context, *cloudformation.DeleteStackInput, ...func(*cloudformation.Options)) (*cloudformation.DeleteStackOutput, error)
}

// mark lets Slipway recognize what it has written to a placeholder resource in the CloudFormation stack that cfn-init and cfn-signal call.
// It is stored in the placeholder's Metadata. Digest is the SHA-256 of the rest of that Metadata. Token identifies the create attempt that
// waits for signals, if there is one.
type mark struct {
	Digest string `json:"digest"`
	Token  string `json:"token,omitempty"`
}

// entry is a placeholder resource in the CloudFormation stack that cfn-init and cfn-signal call, together with its CloudFormation status.
type entry struct {
	mark
	status types.ResourceStatus
	reason string
}

// stack reads and updates the receiver's CloudFormation stack during an operation on one resource.
type stack struct {
	api API
	req provider.Request
	// wanted holds the cfn-init metadata and the signal count that the CloudFormation stack should have for this resource.
	wanted provider.Signals
}

func (s stack) mark() mark {
	m := mark{Digest: signals.Digest(s.wanted.Metadata)}
	if s.wanted.Count > 0 {
		m.Token = s.req.Token
	}
	return m
}

// describe returns the stack with the given name or ID, or nil if there is none.
func (s stack) describe(ctx context.Context, name string) (*types.Stack, error) {
	out, err := s.api.DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &name})
	if sdk.Says(err, "does not exist") || err == nil && (len(out.Stacks) == 0 || out.Stacks[0].StackStatus == types.StackStatusDeleteComplete) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &out.Stacks[0], nil
}

func isReceiver(found *types.Stack) bool {
	return aws.ToString(found.Description) == description &&
		slices.ContainsFunc(found.Tags, func(t types.Tag) bool { return aws.ToString(t.Key) == tagKey && aws.ToString(t.Value) == "true" })
}

// entry reads the placeholder that represents the instance or Auto Scaling group in the CloudFormation stack stackID. If there is none, the
// result has an empty status.
func (s stack) entry(ctx context.Context, stackID string) (entry, error) {
	out, err := s.api.DescribeStackResource(ctx, &cloudformation.DescribeStackResourceInput{StackName: &stackID, LogicalResourceId: &s.req.LogicalID})
	if sdk.Says(err, "does not exist") {
		return entry{}, nil
	}
	if err != nil {
		return entry{}, err
	}
	var metadata map[string]json.RawMessage
	e := entry{status: out.StackResourceDetail.ResourceStatus, reason: aws.ToString(out.StackResourceDetail.ResourceStatusReason)}
	if json.Unmarshal([]byte(aws.ToString(out.StackResourceDetail.Metadata)), &metadata) == nil {
		// An entry written by cdkd (another deploy tool) lacks this key, so the error is ignored.
		_ = json.Unmarshal(metadata[markKey], &e.mark)
	}
	return e, nil
}

// converge takes one step in updating the receiver, the CloudFormation stack that cfn-init and cfn-signal call. The receiver has an entry
// (a placeholder resource) for each instance or Auto Scaling group. converge returns true once this resource's entry is as desired. It
// stores the receiver's stack ID in pos.
//
// An entry either holds only metadata or is a wait condition. Neither can be updated, so a change removes the entry and adds it again. The
// receiver accepts one update at a time. An update that adds a wait condition lasts until the signals arrive, and the stack's other
// resources must wait for that update.
func (s stack) converge(ctx context.Context, pos *position) (done bool, err error) {
	found, err := s.describe(ctx, s.req.Stack)
	switch {
	case err != nil:
		return false, err
	case found == nil && s.wanted.Metadata == "":
		return true, nil
	case found == nil:
		return false, s.write(pos, func() error { return s.create(ctx) })
	case !isReceiver(found):
		return false, unusable("CloudFormation has another stack named " + s.req.Stack)
	}
	pos.Receiver = aws.ToString(found.StackId)
	if s.wanted.Metadata != "" {
		if served, err := s.hasDesiredEntry(ctx, pos.Receiver); served || err != nil {
			return served, err
		}
	}
	switch status := string(found.StackStatus); {
	case strings.HasSuffix(status, "_IN_PROGRESS"):
		return false, nil
	case strings.HasSuffix(status, "_FAILED"), found.StackStatus == types.StackStatusRollbackComplete:
		return false, unusable("the signal receiver " + s.req.Stack + " is " + status + " in CloudFormation; delete it there")
	}
	resources, err := s.resources(ctx, pos.Receiver)
	if err != nil {
		return false, err
	}
	present := resources[s.req.LogicalID] != nil
	delete(resources, s.req.LogicalID)
	switch {
	case s.wanted.Metadata == "" && len(resources) <= 1 && !s.wanted.KeepReceiver:
		return false, s.write(pos, func() error {
			return sdk.Err(s.api.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &pos.Receiver}))
		})
	case s.wanted.Metadata == "" && !present:
		return true, nil
	case !present:
		resources[s.req.LogicalID] = s.resource()
	}
	return false, s.write(pos, func() error {
		return sdk.Err(s.api.UpdateStack(ctx, &cloudformation.UpdateStackInput{StackName: &pos.Receiver, TemplateBody: body(resources)}))
	})
}

// hasDesiredEntry reports whether the CloudFormation stack already has the placeholder resource that cfn-init and cfn-signal need. If no
// signals are expected, any completed placeholder with the right metadata will do, even a wait condition.
func (s stack) hasDesiredEntry(ctx context.Context, stackID string) (bool, error) {
	e, err := s.entry(ctx, stackID)
	want := s.mark()
	if want.Token != "" {
		return e.mark == want && (e.status == types.ResourceStatusCreateInProgress || e.status == types.ResourceStatusCreateComplete), err
	}
	return e.Digest == want.Digest && e.status == types.ResourceStatusCreateComplete, err
}

// maxWrites limits how many times one operation changes the receiver. Two changes are enough unless CloudFormation keeps rolling them
// back.
const maxWrites = 6

// write sends one change to the receiver stack. If the change conflicts with a change for another resource, the next step retries it.
func (s stack) write(pos *position, send func() error) error {
	if pos.Writes >= maxWrites {
		return &provider.Error{Kind: provider.KindFailed, Code: codeFailed, Message: "CloudFormation keeps rolling back the signal receiver " + s.req.Stack + "; its events say why"}
	}
	err := send()
	if sdk.Says(err, "_IN_PROGRESS") || sdk.Says(err, "already exists") || sdk.Says(err, "does not exist") {
		return nil
	}
	if err == nil {
		pos.Writes++
	}
	return err
}

func (s stack) create(ctx context.Context) error {
	return sdk.Err(s.api.CreateStack(ctx, &cloudformation.CreateStackInput{
		StackName: &s.req.Stack, OnFailure: types.OnFailureDelete, Tags: []types.Tag{{Key: new(tagKey), Value: new("true")}},
		TemplateBody: body(object{anchorID: object{"Type": metadataType}, s.req.LogicalID: s.resource()}),
	}))
}

// resource returns the template definition of the placeholder resource that cfn-init and cfn-signal refer to. If the placeholder waits for
// signals, its timeout is always 12 hours. Slipway enforces the user's timeout itself, counting from when the instance or Auto Scaling
// group has been created.
func (s stack) resource() object {
	r := object{"Type": metadataType, "Metadata": sdk.Filled(sdk.ParseDocument(&s.wanted.Metadata), object{markKey: s.mark()})}
	if s.wanted.Count > 0 {
		r["Type"] = waiterType
		r["CreationPolicy"] = object{"ResourceSignal": object{"Count": s.wanted.Count, "Timeout": "PT12H"}}
	}
	return r
}

func (s stack) resources(ctx context.Context, stackID string) (object, error) {
	out, err := s.api.GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: &stackID})
	if err != nil {
		return nil, err
	}
	return sdk.Filled(sdk.Dig(sdk.ParseDocument(out.TemplateBody), "Resources"), nil), nil
}

func body(resources object) *string {
	return new(sdk.Text(object{"Description": description, "Resources": resources}))
}

// abandon stops the receiver (the CloudFormation stack that cfn-signal calls) from waiting for the signals of this create attempt. It
// cancels the stack's update, or deletes the stack if it is still being created. Otherwise the wait would block the stack's next change for
// hours.
func (s stack) abandon(ctx context.Context, stackID string) error {
	e, err := s.entry(ctx, stackID)
	if err != nil || e.mark != s.mark() || e.status != types.ResourceStatusCreateInProgress {
		return err
	}
	found, err := s.describe(ctx, stackID)
	switch {
	case found == nil:
		return err
	case found.StackStatus == types.StackStatusCreateInProgress:
		return sdk.Err(s.api.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &stackID}))
	}
	return sdk.Err(s.api.CancelUpdateStack(ctx, &cloudformation.CancelUpdateStackInput{StackName: &stackID}))
}
