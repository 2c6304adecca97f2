// Package submit turns a submission into a request that the engine can execute. It resolves the stacks' accounts and regions, stores their
// templates under their digests, and moves secrets into the run's vault. Every mode uses it, whether the submission comes from the command
// line's own process or from an admitted upload.
package submit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Desk prepares the requests for one engine.
type Desk struct {
	Engine *run.Engine
	// Account and Region are the environment of environment-agnostic stacks. Assets for this environment keep their IDs.
	Account string
	Region  string
	// Holder is the submitting process, in the modes that can detect its exit. See request.Request.
	Holder string
	// Role is the role for the stacks' calls to AWS. If it is nil, they use the credentials of the process.
	Role *acting.Role
	// Accounts has the roles that replace Role in individual accounts. It may be nil.
	Accounts Accounts
	// OwnStorage publishes assets to Slipway's own storage, in the accounts and regions that have it. It does not apply to a stack
	// that keeps the storage of cdk bootstrap.
	OwnStorage bool
	// RunID is the ID of the run. If it is empty, a new one is generated.
	RunID string
	// CreatedAt is when the run was requested. The zero value means now.
	CreatedAt time.Time
}

// Accounts holds the settings of individual accounts.
type Accounts struct {
	// Roles are the ARNs of roles by account. An empty ARN means no role.
	Roles map[string]string
	// ByStack has the roles that an admission policy has chosen, by the ID of the stack. They override Roles.
	ByStack map[string]*acting.Role
}

// Prepare builds the request of a deployment of the given stacks, which must be in dependency order. It stores the templates and secrets,
// but not the request, which run.Engine.Submit stores. It is idempotent. Stacks without resources come last in the request of a
// deploy, or are left out.
func (d Desk) Prepare(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (request.Request, error) {
	if err := sub.Options.Group.Check(commandOf(sub)); err != nil {
		return request.Request{}, err
	}
	if err := audit.CheckMessage(sub.Message); err != nil {
		return request.Request{}, err
	}
	if err := assembly.Supported(stacks); err != nil && sub.Deploys() {
		return request.Request{}, err
	}
	if asm != nil && sub.Deploys() {
		if err := asm.CheckContext(); err != nil {
			return request.Request{}, err
		}
	}

	prepare := d.prepareWithStorage
	if sub.Options.Revert != nil {
		prepare = d.prepareRevert
	}

	req, err := prepare(ctx, asm, stacks, sub)
	// The identity comes last, because it may wait for STS. A plan has no audit record.
	if err == nil && d.Engine.CallerARN != nil && req.Audit != nil && sub.Command != runlog.CommandPlan {
		req.Audit.Credentials = d.Engine.CallerARN(ctx)
	}
	return req, err
}

// commandOf returns the command that a submission runs or plans.
func commandOf(sub run.Submission) runlog.Command {
	if sub.Command == runlog.CommandPlan {
		return sub.Of
	}
	return sub.Command
}

// prepare is Prepare for a valid submission. The assets of the stacks in kept are not redirected.
func (d Desk) prepare(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission, kept keeping) (request.Request, error) {
	stacks, empty := splitEmpty(stacks, sub)
	stacks, redirects, err := d.redirected(ctx, stacks, sub, kept)
	if err != nil {
		return request.Request{}, err
	}
	req, err := d.request(ctx, stacks, sub)
	if err != nil {
		return req, err
	}
	for i, r := range redirects {
		req.Stacks[i].CDKStorage = kept[req.Stacks[i].StackRef]
		req.Stacks[i].Redirected = r.to.Bucket != ""
	}
	d.noteCustomStorage(&req, redirects)
	d.bypassEmpty(&req, stacks, empty)
	if err := d.addEmpty(ctx, &req, empty); err != nil {
		return req, err
	}
	req.Audit = &runlog.Audit{Name: sub.Caller, Commit: audit.Commit(sub.Commit), Options: audit.OptionNames(sub.Options), Stacks: audited(req.Stacks)}
	req.Audit.AllowChange = audit.AllowChange(sub.Options)
	req.Audit.SourceURL = audit.SourceURL(sub.SourceURL)
	req.Audit.Subject = audit.Subject(sub.Commit, sub.Subject)
	req.Audit.For = sub.PlansFor()
	req.Audit.Message = audit.Message(sub.Message)
	if !sub.Deploys() {
		return req, nil
	}
	defer d.prefetchDestinations(ctx, req)()
	writer := newTemplateWriter(d.Engine, req.RunID)
	defer writer.wait() //nolint:errcheck // only a return with another error leaves writes to wait for
	app := d.appAssets(asm, stacks)
	var templates []string
	for i, s := range stacks {
		if sub.Command == tasks.Refactor && (s.Template == nil || template.IsEmpty(s.Template)) {
			req.Stacks[i].Part.Emptied = s.Template != nil
			continue // The stack has left the app, or all its resources have.
		}
		req.Stacks[i].AssetNames = d.usableAssets(s, req.Stacks[i].Parameters, app)
		if req.Stacks[i].TemplateKey, req.Stacks[i].Defaults, err = writer.keep(ctx, s.Template, "template of stack "+s.Name); err != nil {
			return req, err
		}
		if req.Stacks[i].Nested, err = nestedTemplates(ctx, writer, asm, s, redirects[i].Redirect, app); err != nil {
			return req, err
		}
		templates = append(templates, req.Stacks[i].TemplateKey) // the key has the digest of the template without its secrets
	}
	if commandOf(sub) == runlog.CommandDeploy {
		d.listAssetUses(&req, asm, stacks, redirects)
	}
	req.Audit.Assembly = runstore.Digest(templates...)
	if err := writer.wait(); err != nil {
		return req, err
	}
	if asm != nil {
		req.Links = assembly.Links(asm.Stacks, d.Place)
	}
	if asm != nil && len(asm.Stacks) > 0 {
		req.FirstStack = d.Place(asm.Stacks[0])
	}
	if asm != nil && d.Engine.Lookups.Simulated {
		req.NewerCDK = newerCDK(asm)
	}
	if err := d.describeApp(ctx, &req, asm, stacks); err != nil {
		return req, err
	}
	err = d.describeMoves(ctx, &req, asm)
	return req, err
}

// audited returns the stacks of a request as its audit record lists them.
func audited(stacks []request.Stack) (list []runlog.AuditedStack) {
	for _, s := range stacks {
		list = append(list, runlog.AuditedStack{StackRef: s.StackRef, Role: cmp.Or(s.Role, &acting.Role{}).ARN})
	}
	return list
}

// Place returns a stack's account, region and name. An environment-agnostic stack gets d.Account and d.Region.
func (d Desk) Place(s *assembly.Stack) addrs.StackRef {
	return addrs.StackRef{Account: cmp.Or(s.Account, d.Account), Region: cmp.Or(s.Region, d.Region), Name: s.Name}
}

// request builds the request for the stacks of a submission, without their templates.
func (d Desk) request(ctx context.Context, stacks []*assembly.Stack, sub run.Submission) (request.Request, error) {
	now := d.CreatedAt
	if now.IsZero() {
		now = d.Engine.Clock.Now().UTC()
	}
	id := d.RunID
	if id == "" {
		id = run.NewRunID(now)
	}
	req := request.Request{
		Version: request.Version, RunID: id, Command: sub.Command, Of: sub.Of, Options: sub.Options, PlanRun: sub.PlanRun,
		Submitted: request.Submitted{Caller: sub.Caller, Region: d.Region, CreatedAt: now, Holder: d.Holder},
	}
	req.ShowPlan = sub.ShowPlan && sub.Command == runlog.CommandDeploy && sub.PlanRun == ""
	req.Unreviewed = sub.Command == runlog.CommandDeploy && (sub.Unreviewed || sub.PlanRun == "")
	req.Consented = sub.Consented
	req.CreatedBefore = sub.CreatedBefore
	req.Moves.Prepared = sub.PreparedMoves
	req.Watch = sub.Watch
	req.Hotswap = sub.Hotswap
	// Only a plan run may be lenient. In any other run, a caller could use it to turn guards and policies into warnings.
	req.Options.Lenient = sub.Options.Lenient && sub.Command == runlog.CommandPlan
	seen := map[string]bool{}
	for _, s := range stacks {
		r := request.Stack{
			StackRef: d.Place(s), DisplayName: s.DisplayName, DependsOn: d.dependencies(s, stacks), Role: d.role(s),
			StackSubmitted: request.StackSubmitted{
				Tags: s.Tags, Constructs: s.Constructs, TerminationProtection: s.TerminationProtection, NotificationARNs: s.NotificationARNs,
				Stage: s.Stage(),
			},
		}
		if len(sub.Options.Tags) > 0 {
			r.Tags = collections.Merge(s.Tags, sub.Options.Tags)
		}
		if key := sub.Options.StackNameTag; key != "" {
			r.Tags = collections.Merge(map[string]string{key: s.Name}, r.Tags)
		}
		if sub.Options.NoPreviousParameters {
			r.Inherits = &request.Inherited{}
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
			id := d.assetID(a, r.StackRef)
			r.Assets = append(r.Assets, id)
			if !seen[id] {
				seen[id] = true
				req.Assets = append(req.Assets, request.Asset{ID: id, Asset: a})
			}
		}
		req.Stacks = append(req.Stacks, r)
	}
	return req, nil
}

func (d Desk) role(s *assembly.Stack) *acting.Role {
	if role, chosen := d.Accounts.ByStack[s.ID]; chosen {
		return role
	}
	switch arn, listed := d.Accounts.Roles[d.Place(s).Account]; {
	case !listed:
		return d.Role
	case arn == "":
		return nil
	default:
		return &acting.Role{ARN: arn}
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

// Values returns a submission's values for the parameters of a stack. Those from the command line override those from the app.
func Values(s *assembly.Stack, sub run.Submission) map[string]string {
	values := maps.Clone(s.Parameters)
	if values == nil {
		values = map[string]string{}
	}
	maps.Copy(values, sub.Parameters[s.ID])
	return values
}
