// Package lastresort is the fallback provider. It provisions each resource through a dedicated CloudFormation stack that contains only that
// resource.
//
// Slipway's engine, not CloudFormation, still decides on replacement, retention and rollback. The resource's DeletionPolicy and
// UpdateReplacePolicy are therefore Retain, except while the resource is being deleted, and a stack policy forbids replacing it. To replace
// the resource, the engine creates a new resource in a new stack.
//
// An operation goes through the phases that phases.go defines. Each call takes one step and returns a handle, a token that records the
// progress for the next call. Every step first reads the CloudFormation stack, so repeating a step is safe even if the handle is stale or
// lost. template.go writes the stack's template, and result.go reads the outcome.
package lastresort

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// Service is CloudFormation in one account and region.
type Service interface {
	cfn.Service
	// ForbidReplacement gives a stack a policy that denies every update which would replace or remove a resource.
	ForbidReplacement(ctx context.Context, stack string) error
}

// Provider deploys each resource through a CloudFormation stack that contains only that resource. It implements provider.Provider. Every
// request must have its OwnStack field set, which describes that stack.
type Provider struct {
	// Connect returns the CloudFormation client for an account and region. If creates is true, the client executes change sets with
	// RetainExceptOnCreate, so that rolling back a failed change set deletes the resources that it created.
	Connect func(account, region string, creates bool) Service
}

const handleName = "cloudformation"

// position records how far a create, update or delete has got. Between calls it is stored in the token that the caller passes to the next
// poll.
type position struct {
	Phase phase `json:"phase"`
	// Stack is the stack's name or ID.
	Stack   string            `json:"stack"`
	Deletes bool              `json:"deletes,omitempty"`
	Begun   map[string]string `json:"begun"`
	// Polls is the number of steps taken so far in the current phase.
	Polls int `json:"polls,omitempty"`
}

// Create implements provider.Provider.
func (p Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.step(ctx, req, position{Phase: creating, Stack: stackName(req, req.Operation)})
}

// Update implements provider.Provider.
func (p Provider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.OwnStack.Release {
		return p.step(ctx, req, position{Phase: leaving, Stack: importName(req)})
	}
	return p.step(ctx, req, position{Phase: locating, Stack: req.OwnStack.ID})
}

// Delete implements provider.Provider.
func (p Provider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.step(ctx, req, position{Phase: locating, Stack: req.OwnStack.ID, Deletes: true})
}

// Poll implements provider.Provider.
func (p Provider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	var at position
	if h.Provider != handleName || h.Version != provider.HandleVersion || json.Unmarshal(h.Data, &at) != nil {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: "UnknownHandle", Message: "another provider or release has begun the operation"}
	}
	return p.step(ctx, req, at)
}

// Read implements provider.Provider. It delegates to the resource type's usual provider, because a CloudFormation stack does not know the
// live properties of its resources.
func (Provider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	if req.OwnStack == nil || req.OwnStack.Reader == nil {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: "no provider can read " + req.Type}
	}
	return req.OwnStack.Reader.Read(ctx, req)
}

// step advances an operation by one step. It returns the result if the operation has finished. Otherwise it returns a handle, the token
// that the caller passes to the next poll.
func (p Provider) step(ctx context.Context, req provider.Request, at position) (provider.Progress, error) {
	if at.Begun == nil {
		at.Begun = map[string]string{}
	}
	service := p.Connect(req.Account, req.Region, at.Phase == creating)
	o := &operation{
		position: at, req: req, service: service,
		driver: cfn.Driver{Service: service, Attempt: "slipway-" + hash(req.Token), Begun: at.Begun},
	}
	switch err := o.advance(ctx); {
	case err != nil && o.Phase == leaving:
		return provider.Progress{}, o.leftBehind(o.classify(err))
	case err != nil:
		return provider.Progress{}, o.classify(err)
	}
	if o.result.Done {
		return o.result, nil
	}

	var waiting string
	if req.OwnStack.Temporary {
		waiting = "CloudFormation is making the update in a temporary stack"
	}
	if o.Phase == locating { // That phase only reads, and lasts while the stack is busy.
		if req.Stop {
			return provider.Progress{}, provider.StoppedBeforeWrite(req.Attempt <= 1)
		}
		waiting = provider.BusyReason
	}

	var wait time.Duration
	if o.Phase == at.Phase {
		wait = provider.AskAgain(o.Polls)
		o.Polls++
	} else {
		o.Polls = 0
	}
	data, err := json.Marshal(o.position)
	if err != nil {
		return provider.Progress{}, fmt.Errorf("encoding the handle of %s: %w", req.LogicalID, err)
	}
	return provider.Progress{Handle: &provider.Handle{Version: provider.HandleVersion, Provider: handleName, Data: data}, RetryAfter: wait, Waiting: waiting}, nil
}

// stackName returns a name for the resource's dedicated CloudFormation stack. The name is derived from the user's stack name, the logical
// ID and a hash of the key arguments, so different keys give different names.
func stackName(req provider.Request, key ...string) string {
	rule := resourcetype.NameRule{Prefix: ownstack.Prefix, MaxLen: 128}
	return provider.StableName(rule, req.Stack, req.LogicalID, hash(key...), nil)
}

func hash(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:8])
}
