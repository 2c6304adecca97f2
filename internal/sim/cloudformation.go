package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/providers/lastresort"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const exactUpdate = "CloudFormation makes an update"

// temporaryStacks is the CloudFormation of one cloud. It serves the exact route.
type temporaryStacks struct {
	*cloudformation.StandIn
	// known has the resources that the stand-in may import. Their properties are in the cloud.
	known *scripted.Cloud
	// changes has the change of each change set, by its ID.
	changes map[string]cfn.Change
}

func newTemporaryStacks() *temporaryStacks {
	known := scripted.New(nil)
	return &temporaryStacks{StandIn: cloudformation.New(known), known: known, changes: map[string]cfn.Change{}}
}

// exactRoute returns the real provider of that route for a request of a process.
func (w *world) exactRoute(p *process, req provider.Request) provider.Provider {
	c := w.cloudOf(req.Account, req.Region)
	return lastresort.Provider{Connect: func(string, string, bool) lastresort.Service {
		return cfnAPI{temporaryStacks: c.stacks, p: p, c: c, req: req}
	}}
}

// cfnAPI is the client with which a process makes one request's calls. Each call can fail, or kill the process.
type cfnAPI struct {
	*temporaryStacks
	p   *process
	c   *cloud
	req provider.Request
}

var cfnFaults = faultResponses{
	unknownOutcome: errors.New("CloudFormation did not answer"),
	throttled:      errors.New("Throttling: Rate exceeded"),
	rejected:       errors.New("ServiceUnavailable: CloudFormation is unavailable"),
}

// killedAt returns the situation in which a process dies at a request.
func killedAt(method string) string { return "a process dies at " + method }

func (a cfnAPI) call(kind callKind, method string, do func() error) error {
	if a.c.deadEnd {
		kind |= rareCall
		defer func() {
			if a.p.isDead() {
				a.c.w.recordSituation(killedAt(method))
			}
		}()
	}

	return a.c.call(a.p, provides|kind, "cloudformation."+method, a.req.Type+" "+a.req.PhysicalID, cfnFaults, do)
}

// Stack implements cfn.Service.
func (a cfnAPI) Stack(ctx context.Context, name string) (s *cfn.Stack, err error) {
	err = a.call(0, "DescribeStacks", func() error {
		s, err = a.StandIn.Stack(ctx, name)
		return err
	})
	return orZero(s, err)
}

// Propose implements cfn.Service.
func (a cfnAPI) Propose(ctx context.Context, name string, change cfn.Change) (id string, err error) {
	err = a.call(writes, "CreateChangeSet", func() error {
		for _, r := range change.Imports {
			key := strings.Join(slices.Sorted(maps.Values(r.Identifier)), "|")
			delete(a.known.Live, key)
			if a.c.get(a.req.Type, a.req.PhysicalID) != nil {
				a.known.Live[key] = scripted.Resource{}
			}
		}

		id, err = a.StandIn.Propose(ctx, name, change)
		a.changes[id] = change
		return err
	})
	return orZero(id, err)
}

// Execute implements cfn.Service.
func (a cfnAPI) Execute(ctx context.Context, id string) error {
	return a.call(writes, "ExecuteChangeSet", func() error {
		change := a.changes[id]
		if proposal, err := a.Proposal(ctx, id); err != nil || proposal.Execution != "AVAILABLE" || a.Find(change.Stack) == nil {
			return err
		}

		if len(change.Imports) == 0 {
			a.update(ctx, change)
		}
		return a.StandIn.Execute(ctx, id)
	})
}

// update does what the resource's handler does, or makes the stand-in fail.
func (a cfnAPI) update(ctx context.Context, change cfn.Change) {
	body := string(change.Template)
	for name, value := range change.Parameters {
		body = strings.ReplaceAll(body, fmt.Sprintf(`{"Ref":%q}`, name), encodeJSON(value))
	}
	var template cloudformation.Template
	if err := format.Unmarshal([]byte(body), &template); err != nil {
		a.c.w.violate("CloudFormation gets valid templates", "%v", err)
	}

	props := template.Resources["Resource"].Properties
	switch t := a.c.get(a.req.Type, a.req.PhysicalID); {
	case t == nil:
		a.Refuses = "there is no " + a.req.PhysicalID + " (HandlerErrorCode: NotFound)"
	case isBad(props, t.typ):
		a.Refuses = a.c.rejection(t.typ, props)
	default:
		a.c.w.recordSituation(exactUpdate)
		a.c.change(ctx, t, props)
	}
}

// ForbidReplacement implements lastresort.Service.
func (a cfnAPI) ForbidReplacement(ctx context.Context, stack string) error {
	return a.call(writes, "SetStackPolicy", func() error {
		if a.Find(stack) == nil {
			return nil
		}
		return a.StandIn.ForbidReplacement(ctx, stack)
	})
}

// Delete implements cfn.Service.
func (a cfnAPI) Delete(ctx context.Context, stack string) error {
	return a.call(writes, "DeleteStack", func() error {
		s := a.Find(stack)
		if s == nil {
			return nil
		}

		for _, r := range cloudformation.Parse(s.Body).Resources {
			if r.DeletionPolicy != "Retain" {
				a.c.w.violate("the exact route deletes no resource", "%s is deleted with its stack", a.req.PhysicalID)
			}
		}
		return a.StandIn.Delete(ctx, stack)
	})
}

// checkTemporaryStacks checks that the exact route has left no stack. A run that has lost its lock may leave one, because a later run
// may be using it.
func (c *cloud) checkTemporaryStacks(when string) {
	faults := c.w.s.faults.count
	if left := c.stacks.Existing(); len(left) > 0 && faults[SecondWriter]+faults[ForceUnlock] == 0 {
		c.w.violate("the exact route leaves no stack", "%s, the stack %s exists", when, left[0].Name)
	}
}
