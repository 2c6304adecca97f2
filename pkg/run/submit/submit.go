// Package submit turns a submission into a request that the engine can carry out: it names the stacks' places, stores
// their templates under their digests, and puts what must not be read into the run vault. Every plane does it with
// this code, wherever the submission comes from: the command line's own process, or an upload that was admitted.
package submit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/audit"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Desk takes submissions in for one engine.
type Desk struct {
	Engine *run.Engine
	// Account and Region are where environment-agnostic stacks go. Assets that go there keep their ids.
	Account string
	Region  string
	// Holder is the process that submits, where it can be known that it is gone; see run.Request.
	Holder string
	// Role is what AWS is called under for the stacks; nil: the process's own credentials.
	Role *run.Role
	// Accounts has the roles that take the place of Role in single accounts. It may be nil.
	Accounts *Accounts
	// OwnStorage has assets go to Slipway's own storage, in the accounts and regions that have one.
	OwnStorage bool
	// RunID is the id of the run; "" draws one.
	RunID string
	// CreatedAt is when the run was asked for; zero is now.
	CreatedAt time.Time
}

// Accounts holds the settings of single accounts. Desk has a pointer to it, so that desks remain comparable.
type Accounts struct {
	// Roles are the ARNs of roles by account. An empty ARN means no role.
	Roles map[string]string
	// ByStack has the roles that an admission policy has chosen, by the ID of the stack. They win over Roles.
	ByStack map[string]*run.Role
}

// Prepare makes the request of a deployment run over the given stacks, in dependency order. Templates and secrets are
// stored when it returns; the request itself is not: that is what run.Engine.Submit does. It may be repeated.
func (d Desk) Prepare(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (run.Request, error) {
	stacks, redirects, err := d.redirected(ctx, stacks, sub)
	if err != nil {
		return run.Request{}, err
	}
	req, err := d.request(ctx, stacks, sub)
	if err != nil {
		return req, err
	}
	req.Audit = &runlog.Audit{Name: sub.Caller, Commit: audit.Commit(sub.Commit), Options: audit.OptionNames(sub.Options)}
	for _, s := range req.Stacks {
		req.Audit.Stacks = append(req.Audit.Stacks, runlog.AuditedStack{StackRef: s.StackRef, Role: cmp.Or(s.Role, &run.Role{}).ARN})
	}
	if !sub.Deploys() {
		return req, nil
	}
	defer d.prefetchDestinations(ctx, req)()
	app := d.appAssets(asm, stacks)
	var templates []string
	for i, s := range stacks {
		req.Stacks[i].AssetNames = d.usableAssets(s, req.Stacks[i].Parameters, app)
		if req.Stacks[i].TemplateKey, req.Stacks[i].Defaults, err = d.Engine.KeepSealed(ctx, req.RunID, s.Template, "template of stack "+s.Name); err != nil {
			return req, err
		}
		if req.Stacks[i].Nested, err = d.nestedTemplates(ctx, req.RunID, asm, s, redirects[i], app); err != nil {
			return req, err
		}
		templates = append(templates, req.Stacks[i].TemplateKey) // the key has the digest of the template without its secrets
	}
	req.Audit.Assembly = runstore.Digest(templates...)
	return req, nil
}

// Place is the stack as the run log names it: where an environment-agnostic one goes is filled in.
func (d Desk) Place(s *assembly.Stack) runlog.StackRef {
	r := runlog.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}
	if r.Account == "" {
		r.Account = d.Account
	}
	if r.Region == "" {
		r.Region = d.Region
	}
	return r
}

// request describes the stacks of a submission to the engine.
func (d Desk) request(ctx context.Context, stacks []*assembly.Stack, sub run.Submission) (run.Request, error) {
	now := d.CreatedAt
	if now.IsZero() {
		now = d.Engine.Clock.Now().UTC()
	}
	id := d.RunID
	if id == "" {
		id = run.NewRunID(now)
	}
	req := run.Request{
		Version: run.RequestVersion, RunID: id, Command: sub.Command, Of: sub.Of, Caller: sub.Caller,
		Region: d.Region, Options: sub.Options, PlanRun: sub.PlanRun, CreatedAt: now, Holder: d.Holder,
	}
	// Whatever a caller says: in a run that changes something it would make warnings of guards and policies.
	req.Options.Lenient = sub.Options.Lenient && sub.Command == runlog.CommandPlan
	seen := map[string]bool{}
	for _, s := range stacks {
		r := run.StackRequest{
			StackRef:    d.Place(s),
			DisplayName: s.DisplayName, DependsOn: d.dependencies(s, stacks), Tags: s.Tags, Constructs: s.Constructs,
			TerminationProtection: s.TerminationProtection, NotificationARNs: s.NotificationARNs, Role: d.role(s),
		}
		if len(sub.Options.Tags) > 0 {
			r.Tags = map[string]string{}
			maps.Copy(r.Tags, s.Tags)
			maps.Copy(r.Tags, sub.Options.Tags)
		}
		if sub.Deploys() {
			var err error
			if r.Parameters, r.NoEcho, err = d.Engine.SealParameters(ctx, req.RunID, s.Template, Values(s, sub)); err != nil {
				return req, fmt.Errorf("the parameters of stack %s: %w", s.Name, err)
			}
		}
		for _, a := range s.Assets {
			if sub.Options.SkipAssets {
				break
			}
			// One asset goes to every environment whose stacks need it.
			id := a.ID
			if r.Account != d.Account || r.Region != d.Region {
				id += "." + r.Account + "." + r.Region
			}
			r.Assets = append(r.Assets, id)
			if !seen[id] {
				seen[id] = true
				req.Assets = append(req.Assets, run.AssetRequest{ID: id, Asset: a})
			}
		}
		req.Stacks = append(req.Stacks, r)
	}
	return req, nil
}

func (d Desk) role(s *assembly.Stack) *run.Role {
	if d.Accounts == nil {
		return d.Role
	}
	if role, chosen := d.Accounts.ByStack[s.ID]; chosen {
		return role
	}
	switch arn, listed := d.Accounts.Roles[d.Place(s).Account]; {
	case !listed:
		return d.Role
	case arn == "":
		return nil
	default:
		return &run.Role{ARN: arn}
	}
}

// dependencies returns what a stack depends on. Where several selected stacks have a dependency's name, it returns the label of the one
// that the assembly means.
func (d Desk) dependencies(s *assembly.Stack, selected []*assembly.Stack) []string {
	var all []string
	for _, name := range s.DependsOnAmong(selected) {
		named := func(other *assembly.Stack) bool { return other.Name == name }
		meant := slices.DeleteFunc(s.Dependencies(), func(other *assembly.Stack) bool { return !named(other) })
		if first := slices.IndexFunc(selected, named); len(meant) == 0 || !slices.ContainsFunc(selected[first+1:], named) {
			all = append(all, name)
			continue
		}
		for _, other := range meant {
			all = append(all, d.Place(other).String())
		}
	}
	return all
}

// Values are the values that a submission has for the parameters of a stack: what the command line says wins over
// what the app says.
func Values(s *assembly.Stack, sub run.Submission) map[string]string {
	values := maps.Clone(s.Parameters)
	if values == nil {
		values = map[string]string{}
	}
	maps.Copy(values, sub.Parameters[s.ID])
	return values
}
