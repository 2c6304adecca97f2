// Package receiver lets instances call cfn-init and cfn-signal. Both programs call CloudFormation with a stack name and a logical ID. A
// Slipway stack with such instances therefore gets a receiver: a CloudFormation stack of the same name, with one entry under the logical
// ID of each resource. An entry holds the resource's metadata, and counts the signals while the resource is being created.
//
// The receiver is created with the first resource that needs it, and deleted with the last. The design, and the CloudFormation behavior
// that it relies on, come from cdkd's measurements on AWS (docs/design/6705-cloudformation-signal-receiver.md in cdkd's repository).
package receiver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Provider adds support for cfn-init and cfn-signal to the provider of EC2 instances or Auto Scaling groups. It maintains the receiver, the
// CloudFormation stack that those programs call. A request whose Signals field is nil is passed on unchanged.
type Provider struct {
	provider.Provider
	Client func(account, region string) API
	Clock  clock.Clock
}

const (
	handleName = "signals"
	codeFailed = "SignalFailed"
	pause      = 5 * time.Second
	// turnTimeout is how long a resource waits for its turn to update the receiver stack. The stack accepts no update while it waits for
	// another resource's signals.
	turnTimeout = 12 * time.Hour
)

// These are the phases of a create: change the receiver stack, change the resource, and wait for the signals. An update has only the first
// two phases. A delete has the same two in reverse order.
const (
	phaseReceiver = "receiver"
	phaseResource = "resource"
	phaseSignals  = "signals"
)

// position records how far a create, update or delete has progressed. It is saved between calls (in a provider.Handle), so that the next
// Poll can continue from there.
type position struct {
	Action string    `json:"action"`
	Phase  string    `json:"phase"`
	Since  time.Time `json:"since"`
	// Receiver is the ID of the receiver, the CloudFormation stack that cfn-init and cfn-signal call.
	Receiver string `json:"receiver,omitempty"`
	// Writes is how many times the operation has changed the receiver stack.
	Writes int `json:"writes,omitempty"`
	// Warning says why the operation continues without the CloudFormation stack that cfn-init and cfn-signal call.
	Warning    string           `json:"warning,omitempty"`
	PhysicalID string           `json:"physicalId,omitempty"`
	Inner      *provider.Handle `json:"inner,omitempty"`
}

const (
	actionCreate = "create"
	actionUpdate = "update"
	actionDelete = "delete"
)

// Create implements provider.Provider.
func (p Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Signals == nil {
		return p.Provider.Create(ctx, req)
	}
	return p.run(ctx, req, position{Action: actionCreate, Phase: phaseReceiver, Since: p.Clock.Now()})
}

// Update implements provider.Provider. It first stores the new cfn-init metadata in CloudFormation, because the update may launch instances
// that read it.
func (p Provider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Signals == nil {
		return p.Provider.Update(ctx, req)
	}
	return p.run(ctx, req, position{Action: actionUpdate, Phase: phaseReceiver, Since: p.Clock.Now(), PhysicalID: req.PhysicalID})
}

// Delete implements provider.Provider.
func (p Provider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Signals == nil {
		return p.Provider.Delete(ctx, req)
	}
	return p.run(ctx, req, position{Action: actionDelete, Phase: phaseResource, PhysicalID: req.PhysicalID})
}

// Poll implements provider.Provider.
func (p Provider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	if h.Provider != handleName {
		return p.Provider.Poll(ctx, req, h)
	}
	var pos position
	if err := json.Unmarshal(h.Data, &pos); err != nil || req.Signals == nil {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: "UnknownHandle", Message: "the handle of the operation on " + req.LogicalID + " can't be read"}
	}
	return p.run(ctx, req, pos)
}

// Read implements provider.Provider. A stopping run reads the attributes of the resource that it leaves unfinished. They must have the
// metadata, or the resource's delete would leave its entry in the receiver.
func (p Provider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := p.Provider.Read(ctx, req)
	if err == nil && req.Stop && req.Signals != nil && req.Signals.Metadata != "" {
		found.Attributes = collections.Merge(found.Attributes, map[string]any{provider.SignalsAttribute: req.Signals.Metadata})
	}
	return found, err
}

// run continues from a position until the operation ends or has to wait.
func (p Provider) run(ctx context.Context, req provider.Request, pos position) (provider.Progress, error) {
	s := stack{api: p.Client(req.Account, req.Region), req: req, wanted: *req.Signals}
	if pos.Action == actionDelete {
		// A delete waits for no signals, even if its request still has the signal count of the create. The metadata for cfn-init is dropped
		// too. A rollback keeps the metadata, because another resource takes the deleted resource's place.
		s.wanted.Count = 0
		if !req.Undoing {
			s.wanted.Metadata = ""
		}
	}
	switch pos.Phase {
	case phaseReceiver:
		done, err := p.changeReceiver(ctx, s, &pos)
		if err != nil {
			return provider.Progress{}, err
		}
		if !done {
			return waiting(pos, provider.Progress{RetryAfter: pause, Outstanding: provider.Outstanding{Deadline: pos.Since.Add(turnTimeout)}})
		}
		if pos.Action == actionDelete {
			return provider.Progress{Done: true, PhysicalID: req.PhysicalID, Warning: pos.Warning}, nil
		}
		if lacksMetadata(s, pos) {
			return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: codeFailed, Message: pos.Warning, NoEffect: !req.Repeat}
		}
		pos.Phase = phaseResource
		return p.run(ctx, req, pos)
	case phaseResource:
		return p.changeResource(ctx, s, pos)
	}
	return p.awaitSignals(ctx, s, pos)
}

// changeReceiver takes one step in updating the receiver (the CloudFormation stack that cfn-init and cfn-signal call). If that stack can't
// be used, it sets pos.Warning.
func (p Provider) changeReceiver(ctx context.Context, s stack, pos *position) (done bool, err error) {
	done, err = s.converge(ctx, pos)
	failure := sdk.Errors{}.Of(err)
	why, isUnusable := errors.AsType[unusable](err)
	switch {
	case isUnusable:
		pos.Warning = "cfn-init and cfn-signal will not work: " + string(why)
	case provider.IsAccessDenied(failure):
		pos.Warning = "cfn-init and cfn-signal will not work, because the signal receiver can't be changed: " + failure.Error()
	case err != nil && !provider.Retryable(failure):
		return false, failure
	case !done && p.Clock.Now().Sub(pos.Since) > turnTimeout:
		return false, &provider.Error{Kind: provider.KindTimeout, Code: codeFailed, Message: "the signal receiver " + s.req.Stack + " is still busy in CloudFormation"}
	}
	return done || pos.Warning != "", nil
}

// lacksMetadata reports whether a deploy has cfn-init metadata that the receiver has not got. Health checks can take the place of signals,
// but nothing else configures the instances.
func lacksMetadata(s stack, pos position) bool {
	configures := s.wanted.Metadata != "" && s.wanted.Metadata != "{}" // A resource that only signals has an empty object.
	return pos.Warning != "" && configures && !s.req.Undoing
}

// changeResource runs one step of the wrapped provider.
func (p Provider) changeResource(ctx context.Context, s stack, pos position) (provider.Progress, error) {
	req := s.req
	signalled := pos.Action == actionCreate && s.wanted.Count > 0 && pos.Warning == ""
	if signalled {
		req.CreationPolicy = nil // Wait for the signals instead of the wrapped provider's health checks.
	}
	start := map[string]func(context.Context, provider.Request) (provider.Progress, error){
		actionCreate: p.Provider.Create, actionUpdate: p.Provider.Update, actionDelete: p.Provider.Delete,
	}[pos.Action]
	var progress provider.Progress
	var err error
	if pos.Inner != nil {
		progress, err = p.Provider.Poll(ctx, req, *pos.Inner)
	} else {
		progress, err = start(ctx, req)
	}
	if err != nil {
		return provider.Progress{}, p.giveUp(ctx, s, pos, err)
	}
	pos.PhysicalID = cmp.Or(progress.PhysicalID, pos.PhysicalID)
	pos.Inner = progress.Handle
	switch {
	case !progress.Done && signalled && progress.OnlyReads:
		progress.OnlyReads = false // No later run could take over the wait for the signals.
		return s.waitUnlessStopping(ctx, pos, progress)
	case !progress.Done:
		progress.OnlyReads = progress.OnlyReads && pos.Action != actionDelete // A delete goes on to change the receiver.
		return waiting(pos, progress)
	case signalled:
		pos.Phase = phaseSignals
	case pos.Action == actionDelete && progress.Skipped == "":
		pos.Phase = phaseReceiver
	default:
		return finished(s, pos, progress), nil
	}
	pos.Since = p.Clock.Now()
	pos.Inner = nil
	return p.run(ctx, s.req, pos)
}

// awaitSignals checks whether the wait condition has received its signals, and then reads the resource.
func (p Provider) awaitSignals(ctx context.Context, s stack, pos position) (provider.Progress, error) {
	failed := func(why string) (provider.Progress, error) {
		return provider.Progress{}, p.giveUp(ctx, s, pos, &provider.Error{Kind: provider.KindFailed, Code: codeFailed, Message: why, PhysicalID: pos.PhysicalID})
	}
	e, err := s.entry(ctx, pos.Receiver)
	switch {
	case err == nil && e.status == types.ResourceStatusCreateComplete:
		s.req.PhysicalID = pos.PhysicalID
		found, err := p.Read(ctx, s.req)
		if err == nil {
			return finished(s, pos, provider.Progress{Done: true, Attributes: found.Attributes, Observed: found.Properties, Unread: found.Unread}), nil
		}
		if !provider.Retryable(err) {
			return failed("the resource can't be read after its signals: " + err.Error())
		}
	case err == nil && e.status != types.ResourceStatusCreateInProgress:
		return failed(cmp.Or(e.reason, "an instance has signalled a failure") + "; see /var/log/cfn-init.log on the instance")
	case p.Clock.Now().Sub(pos.Since) > clock.Wall(p.Clock)(s.wanted.Timeout):
		return failed(fmt.Sprintf("%d signals did not arrive within %s", s.wanted.Count, s.wanted.Timeout))
	}
	return s.waitUnlessStopping(ctx, pos, provider.Progress{
		RetryAfter: pause, Waiting: "the signals of cfn-signal have not arrived",
		Outstanding: provider.Outstanding{Deadline: pos.Since.Add(clock.Wall(p.Clock)(s.wanted.Timeout))},
	})
}

// waitUnlessStopping continues a wait for signals. A stopping run fails it, as soon as the receiver has stopped waiting too.
func (s stack) waitUnlessStopping(ctx context.Context, pos position, progress provider.Progress) (provider.Progress, error) {
	if !s.req.Stop {
		return waiting(pos, progress)
	}
	err := s.abandon(ctx, pos.Receiver)
	switch failure := (sdk.Errors{}).Of(err); {
	case provider.IsAccessDenied(failure):
		action := "cloudformation:CancelUpdateStack"
		if strings.HasSuffix(awscall.Name(err), "DeleteStack") {
			action = "cloudformation:DeleteStack"
		}
		progress.Waiting = provider.StopDenied("the wait for signals", action)
	case !provider.Retryable(failure):
		return provider.Progress{}, provider.StoppedBeforeSignals(pos.PhysicalID)
	}
	return waiting(pos, progress)
}

// giveUp handles a failed create. It stops the receiver stack from waiting for the resource's signals, and returns the failure.
func (p Provider) giveUp(ctx context.Context, s stack, pos position, failure error) error {
	if pos.Action == actionCreate && pos.Receiver != "" && !provider.IsUndecided(failure) {
		if err := s.abandon(ctx, pos.Receiver); provider.Retryable(sdk.Errors{}.Of(err)) && pos.Phase == phaseSignals {
			return &provider.Error{Kind: provider.KindUnavailable, Undecided: true, PhysicalID: pos.PhysicalID, Err: err}
		}
	}
	return failure
}

// finished fills in the result of a completed operation. If cfn-init metadata was stored in CloudFormation for the resource, finished also
// saves that metadata among the resource's attributes. A later delete or rollback needs it.
func finished(s stack, pos position, progress provider.Progress) provider.Progress {
	progress.PhysicalID = pos.PhysicalID
	progress.Warning = cmp.Or(pos.Warning, progress.Warning)
	if s.wanted.Metadata != "" && pos.Action != actionDelete && (pos.Warning == "" || s.req.Attributes[provider.SignalsAttribute] != nil) {
		attributes := map[string]any{provider.SignalsAttribute: s.wanted.Metadata}
		maps.Copy(attributes, progress.Attributes)
		progress.Attributes = attributes
	}
	return progress
}

// waiting returns progress with the handle of a position.
func waiting(pos position, progress provider.Progress) (provider.Progress, error) {
	data, err := json.Marshal(pos)
	progress.PhysicalID = pos.PhysicalID
	progress.Handle = &provider.Handle{Version: provider.HandleVersion, Provider: handleName, Data: data}
	return progress, err
}

// unusable is an error that explains why the CloudFormation stack for cfn-init and cfn-signal can't be used. For example, an unrelated
// CloudFormation stack may already have its name.
type unusable string

func (u unusable) Error() string { return string(u) }
