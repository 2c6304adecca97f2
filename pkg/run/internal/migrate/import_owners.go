package migrate

import (
	"cmp"
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Adopter adopts resources for one turn of a task, which has called LockOwners.
type Adopter struct {
	session *statecmd.Session
	secrets *secret.Resolver
	// owners are by physical.Keys, nil before the first question.
	owners map[string][]statecmd.Holding
	// listed are identifiers by type, and seen what was read in searches by tag.
	listed map[string][]string
	seen   map[[2]string]*found
}

// NewAdopter makes an Adopter.
func NewAdopter(s *statecmd.Session) *Adopter {
	return &Adopter{session: s, secrets: &secret.Resolver{Source: s.Planner.Sealing.Secrets}, listed: map[string][]string{}, seen: map[[2]string]*found{}}
}

// FromCloudFormation is the record of a resource that CloudFormation has made from the draft's template, and knows by an ID.
func (a *Adopter) FromCloudFormation(ctx context.Context, d *Draft, want *Wanted, physicalID string) (*state.Resource, error) {
	q, err := a.search(ctx, d, want)
	if err != nil {
		return nil, err
	}
	f, err := q.called(ctx, q.Derived())
	if err == nil && f == nil {
		f, err = q.selected(ctx, tasks.Selector{Called: physicalID})
	}
	if err != nil {
		return nil, err
	}
	r, err := q.record(f)
	if err != nil {
		return nil, err
	}
	return r, a.own(ctx, d, want.LogicalID, r)
}

// Apply puts a draft into its ledger, unless its name or one of its exports is taken.
func (a *Adopter) Apply(ctx context.Context, d *Draft) error {
	s := a.session
	prefix, err := d.Files().PrefixOf(ctx)
	if err != nil {
		return err
	}
	if d.Ledger.Stands == nil && prefix != "" && prefix != d.Files().Prefix() {
		return d.Refusal("", "stack "+d.Name+" is deployed under the prefix "+prefix+" of this bucket", "Use that prefix.")
	}
	taken, err := s.Planner.Exports.GuardOwners(d.Context(ctx), s.Request, d.Asked, d.Ledger.Stands, d.Outputs, nil)
	if err = cmp.Or(err, taken.InStack(d.Name).Err()); err == nil {
		d.Apply(true)
		rec := d.Ledger.Record
		rec.SetResolved(secrets.PlainReferences(d.Context(ctx), a.secrets, secret.Where{Account: d.Account, Region: d.Region}, rec.Outputs))
	}
	return err
}

// own notes whose a resource becomes, and refuses one that a stack of the account has, or that this task has taken already.
func (a *Adopter) own(ctx context.Context, d *Draft, id string, r *state.Resource) error {
	if a.owners == nil {
		a.owners = map[string][]statecmd.Holding{}
		if _, err := a.session.Holdings(ctx, d.Account, a.note); err != nil {
			a.owners = nil
			return err
		}
	}
	here := state.Ref{Stack: d.Name, Region: state.Region(d.Region)}
	for _, key := range physical.Keys(d.Region, r) {
		for _, o := range a.owners[key] {
			next := "Name another resource, move this one with `slipway refactor`, or remove it from that stack with `slipway orphan`."
			if o.Left {
				next = "Release it with `slipway state rm " + o.Stack + " " + r.PhysicalID + "`, then import it."
			}
			if !o.Left || o.Ref != here {
				return d.Refusal(id, fmt.Sprintf("%s would have two owners: it is %s of stack %s", r.PhysicalID, o.Called, o.Stack), next)
			}
		}
	}
	a.note(statecmd.Holding{Ref: here, Called: id}, r)
	return nil
}

func (a *Adopter) note(o statecmd.Holding, r *state.Resource) {
	for _, key := range physical.Keys(o.Region, r) {
		a.owners[key] = append(a.owners[key], o)
	}
}

// CloudFormation is that of the stack which the context acts for, nil in a simulated account.
func CloudFormation(ctx context.Context, s *statecmd.Session) cfn.Service {
	if s.Planner.CloudFormation == nil {
		return nil
	}
	return s.Planner.CloudFormation.CloudFormation(ctx, func(ctx context.Context, body []byte) (string, error) {
		return runstore.KeepTemplate(ctx, s.Planner.Objects, body, "template for CloudFormation")
	})
}

// notCloudFormations refuses a resource that a stack of CloudFormation has.
func (a *Adopter) notCloudFormations(ctx context.Context, d *Draft, r *state.Resource) error {
	service := CloudFormation(ctx, a.session)
	ref, known := intrinsic.Ref(d.Input.Scope, diff.Readable(r))
	if service == nil || !known || provider.IsCustom(r.ResourceType) {
		return nil
	}
	stack, err := service.Owner(ctx, r.ResourceType, physical.Text(ref))
	refused, err := runstore.AsDiagnostics(err)
	if len(refused) > 0 {
		a.session.Note(diag.Diagnostic{Severity: diag.Warning, Summary: "it could not be checked whether a CloudFormation stack has these resources too", Detail: refused[0].Summary})
	}
	if stack == "" {
		return err
	}
	return d.Refusal("", r.PhysicalID+" would have two owners: CloudFormation has it in stack "+stack,
		"Take that stack over with --migrate-from-cloudformation, or remove the resource from it under the DeletionPolicy Retain.")
}
