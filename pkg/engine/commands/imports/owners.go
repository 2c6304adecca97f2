package imports

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Adopter finds live resources, and makes sure that none gets two owners. It caches what it reads, so it is valid for one turn, which must
// have called LockOwners. Only Search and the searches by name are safe for concurrent use.
type Adopter struct {
	Session *task.Session
	secrets *secret.Resolver
	// owners is keyed by physical.Keys. It is nil until it is first needed, because loading it reads every state of the account.
	owners map[string][]task.OwnedResource
	// listed caches identifiers by type. seen caches the resources that searches by tag have read.
	listed map[string]func() ([]string, error)
	seen   map[[2]string]*found
	mu     sync.Mutex // guards listed
}

func NewAdopter(s *task.Session) *Adopter {
	return &Adopter{Session: s, secrets: &secret.Resolver{Source: s.Planner.Sealing.Secrets}, listed: map[string]func() ([]string, error){}, seen: map[[2]string]*found{}}
}

// Apply puts a draft into its working state, unless the stack's name or one of its exports is already in use.
func (a *Adopter) Apply(ctx context.Context, d *draft.Stack) error {
	s := a.Session
	prefix, err := d.Files().PrefixOf(ctx)
	if err != nil {
		return err
	}
	if d.Working.Persisted == nil && prefix != "" && prefix != d.Files().Prefix() {
		return d.Refusal("stack_under_other_prefix", "", "stack "+d.Name+" is deployed under the prefix "+prefix+" of this bucket", "Use that prefix.")
	}
	taken, err := s.Planner.Exports.GuardOwners(d.Context(ctx), s.Request, d.Requested, d.Working.Persisted, d.Outputs, nil)
	if err = cmp.Or(err, taken.InStack(d.Name).Err()); err == nil {
		d.Apply(true)
		rec := d.Working.Record
		rec.SetResolved(secrets.PlainReferences(d.Context(ctx), a.secrets, secret.Where{Account: d.Account, Region: d.Region}, rec.Outputs))
	}
	return err
}

// Own records the new owner of a resource. It refuses a resource that a stack of the account owns, or that this task has already claimed.
func (a *Adopter) Own(ctx context.Context, d *draft.Stack, id string, r *state.Resource) error {
	if a.owners == nil {
		a.owners = map[string][]task.OwnedResource{}
		if _, err := a.Session.VisitOwned(ctx, d.Account, a.note); err != nil {
			a.owners = nil
			return err
		}
	}
	here := state.Ref{Stack: d.Name, Region: partition.Region(d.Region)}
	for _, key := range physical.Keys(d.Region, r) {
		for _, o := range a.owners[key] {
			next := diag.Say("Name another resource, move this one with ",
				diag.Slipway("refactor").Flags("--write"), ", or remove it from that stack with ", diag.Slipway("orphan", "STACK", "RESOURCE"), ".")
			if o.Unused {
				next = diag.Say("Release it with ",
					addrs.RemoveCommand(addrs.StackRef{Account: d.Account, Region: o.Region, Name: o.Stack}, r.PhysicalID), ", then import it.")
			}
			if !o.Unused || o.Ref != here {
				return d.Refusal("resource_owned", id, fmt.Sprintf("%s would have two owners: it is %s of stack %s", r.PhysicalID, o.Label, o.Stack), next)
			}
		}
	}
	a.note(task.OwnedResource{Ref: here, Label: id}, r)
	return nil
}

func (a *Adopter) note(o task.OwnedResource, r *state.Resource) {
	for _, key := range physical.Keys(o.Region, r) {
		a.owners[key] = append(a.owners[key], o)
	}
}

// refuseIfInCloudFormation refuses a resource that belongs to a CloudFormation stack.
func (a *Adopter) refuseIfInCloudFormation(ctx context.Context, d *draft.Stack, r *state.Resource) error {
	service := draft.CloudFormation(ctx, a.Session)
	ref, known := intrinsic.Ref(d.Input.Scope, diff.Readable(r))
	if service == nil || !known || provider.IsCustom(r.ResourceType) {
		return nil
	}
	stack, err := service.Owner(ctx, r.ResourceType, physical.Text(ref))
	refused, err := runstore.AsDiagnostics(err)
	if len(refused) > 0 {
		a.Session.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "owner_unchecked",
			Summary: "it could not be checked whether a CloudFormation stack has these resources too", Detail: refused[0].Summary,
		})
	}
	if stack == "" {
		return err
	}
	return d.Refusal("resource_owned", "", r.PhysicalID+" would have two owners: CloudFormation has it in stack "+stack,
		"Take that stack over with ", diag.Slipway("migrate"), ", or remove the resource from it under the DeletionPolicy Retain.")
}
