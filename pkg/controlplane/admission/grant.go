package admission

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// CommandApprove is a value for Rule.Commands. It lets the rule's principals approve or reject a rollout (a staged deploy to several
// environments) of the stacks that the rule lists.
const CommandApprove runlog.Command = "approve"

// RolloutKey returns the S3 key to which a caller uploads a command for a rollout (a staged deploy to several environments).
func RolloutKey(who, id string) string {
	return layout.RolloutMessage.Key(who, id)
}

// Grant holds what the admission policy currently allows a caller who has uploaded a command for a rollout (a staged deploy to several
// environments). That caller is called the sender. A rollout runs long after the upload, so it checks the policy again before each action.
// The methods return a denial as diag.Diagnostics.
type Grant struct {
	// a has only the sender's rules, and approvers has the rules of everybody who may approve rollouts.
	a         uploadAdmission
	approvers []Rule
	// reviewed has the rules whose approval names the sender.
	reviewed Policy
}

// Grant returns what the admission policy allows the principal who uploaded a command for a rollout (a staged deploy to several
// environments). key is the S3 key of that upload. Grant fails if no rule of the policy matches the principal.
func (d *Desk) Grant(ctx context.Context, key string) (*Grant, error) {
	g, err := d.GrantOrApprover(ctx, key)
	if err == nil {
		err = g.CheckHasRule()
	}
	if err != nil {
		return nil, err
	}
	return g, nil
}

// GrantOrApprover is like Grant, but also accepts a principal without a rule whom a rule names as an approver. That principal may only
// see the stacks that it approves, so everything else needs CheckHasRule first.
func (d *Desk) GrantOrApprover(ctx context.Context, key string) (*Grant, error) {
	p, ok := parseUploadKey(key)
	if !ok || p.who.Principal == "" || !strings.HasPrefix(key, layout.RolloutMessage.Prefix(p.who.Principal)) {
		return nil, rejection("invalid_submission", "the upload is not a valid rollout message", "it is not below "+layout.RolloutMessage.Prefix("CALLER"), "")
	}
	return d.grant(ctx, key, p)
}

// GrantOf returns what the admission policy allows whoever has started a stored rollout: a caller, or an inbox. key is the upload that has
// started it, and archive is nil unless its assembly is from an inbox. Both must come from the control plane's own records, because anybody
// can name an inbox's key in the input of an execution.
func (d *Desk) GrantOf(ctx context.Context, key string, archive *request.InboxArchive) (g *Grant, err error) {
	if p, ok := parseUploadKey(key); ok && p.who.Inbox != "" && archive != nil && archive.Key == key {
		g, err = d.grant(ctx, key, p)
	} else {
		g, err = d.Grant(ctx, key)
	}
	if err != nil {
		return nil, err
	}

	g.a.inboxArchive = archive
	return g, nil
}

func (d *Desk) grant(ctx context.Context, key string, p parsedKey) (*Grant, error) {
	policy, err := ReadPolicy(ctx, d.Engine.Objects)
	if err != nil {
		return nil, err
	}
	approvers := slices.DeleteFunc(slices.Clone(policy.Rules), func(r Rule) bool { return len(r.Principals) == 0 || !r.Lists(CommandApprove) })
	reviewed := slices.DeleteFunc(slices.Clone(policy.Rules), func(r Rule) bool {
		return p.who.Principal == "" || r.Approval == nil || !matches(r.Approval.By, p.who.Principal)
	})
	policy.Rules = slices.DeleteFunc(policy.Rules, func(r Rule) bool { return !r.matchesCaller(p.who) })

	g := &Grant{
		a:         uploadAdmission{admitter: d, policy: policy, ref: execution.UploadRef{Key: key}, uploadKey: p},
		approvers: approvers, reviewed: Policy{Rules: reviewed},
	}
	if err := g.CheckHasRule(); err != nil && len(reviewed) == 0 {
		return nil, err
	}
	return g, nil
}

// CheckHasRule returns an error unless a rule of the policy is for g's caller.
func (g *Grant) CheckHasRule() error {
	if len(g.a.policy.Rules) == 0 {
		return g.denied("no rule of this control plane's policy is for " + g.a.uploadKey.who.String())
	}
	return nil
}

// Approves reports whether a rule for the stack names g's caller as an approver.
func (g *Grant) Approves(stack addrs.StackRef) bool {
	return g.reviewed.namesApprover(Ask{Who: g.a.uploadKey.who, Stack: stack, Own: g.a.admitter.Account})
}

func (g *Grant) denied(why string) error {
	return diag.Diagnostics{*denied(Ask{Who: g.a.uploadKey.who}, why)}
}

// Principal returns the verified identity (aws:userid) of the caller whose permissions g holds.
func (g *Grant) Principal() string { return g.a.uploadKey.who.Principal }

// PrincipalARN returns the ARN of the caller's IAM role or user, or "" if the admission policy does not name the caller by an ARN.
func (g *Grant) PrincipalARN() string { return g.a.policy.ARNOf(g.Principal()) }

// Caller returns the text that names the principal who uploaded the command, in the form "NAME as ID". NAME is the given name, which is not
// verified. ID is the verified identity.
func (g *Grant) Caller(name string) string { return g.a.caller(name) }

// Sent reports whether the object at the given S3 key was uploaded by the same principal whose permissions g holds.
func (g *Grant) Sent(key string) bool {
	p, ok := parseUploadKey(key)
	return ok && p.who == g.a.uploadKey.who
}

// Read decodes the JSON command that the caller uploaded, and for which g was created. It rejects an upload that is more than a day old.
func (g *Grant) Read(ctx context.Context, into any) error {
	return asRejection(g.a.document(ctx, into))
}

// Stack checks that the admission policy lets g's caller run ask.Command on ask.Stack. It returns an error if not.
func (g *Grant) Stack(ask Ask) error {
	ask.Who = g.a.uploadKey.who
	ask.Own = g.a.admitter.Account
	if why := whyInvalid(ask.Stack); why != "" && ask.Command != CommandApprove && ask.Command != runlog.CommandCancel {
		return rejection("invalid_stack_name", "the rollout names an invalid stack", clip(ask.Stack.Name)+": "+why, "Synthesize the app again.")
	}
	if _, no := g.a.policy.Decide(ask); no != nil {
		return diag.Diagnostics{*no}
	}
	return nil
}

// HasApproval reports whether the rule that lets g's caller run ask.Command on ask.Stack has an approval.
func (g *Grant) HasApproval(ask Ask) bool {
	ask.Who = g.a.uploadKey.who
	ask.Own = g.a.admitter.Account
	return len(g.a.policy.Approvals(ask)) > 0
}

// HasApprover reports whether the admission policy lets anybody approve the rollouts of a stack.
func (g *Grant) HasApprover(stack addrs.StackRef) bool {
	ask := Ask{Stack: stack, Own: g.a.admitter.Account}
	return slices.ContainsFunc(g.approvers, func(r Rule) bool {
		return matches(r.Stacks, stack.Name) && r.allowsAccount(ask) && r.allowsRegion(ask)
	})
}

// Origin checks that the admission policy lets g's caller send HTTP requests to an origin (a scheme and host, such as
// "https://example.com"). It returns an error if not.
func (g *Grant) Origin(origin string) error {
	rules, none := g.rulesForCalls()
	if !slices.ContainsFunc(rules, func(r Rule) bool { return matches(r.Origins, origin) }) {
		return g.denied(none + " has " + clip(origin) + " among its origins")
	}
	return nil
}

// AnyOrigin checks that g's caller may send HTTP requests to some origin. It is for a probe whose URL is not known yet.
func (g *Grant) AnyOrigin() error {
	rules, none := g.rulesForCalls()
	if !slices.ContainsFunc(rules, func(r Rule) bool { return len(r.Origins) > 0 }) {
		return g.denied("the flow has a probe, and " + none + " has origins")
	}
	return nil
}

// AnyFunction checks that g's caller may invoke some function. It is for a smoke test whose function is not known yet.
func (g *Grant) AnyFunction() error {
	rules, none := g.rulesForCalls()
	if !slices.ContainsFunc(rules, func(r Rule) bool { return len(r.Functions) > 0 && len(r.Roles) > 0 }) {
		return g.denied("the flow has a smoke test, and " + none + " has functions and roles")
	}
	return nil
}

// rulesForCalls returns the rules that can allow an HTTP request or the invocation of a function. none is the subject of a denial.
func (g *Grant) rulesForCalls() (rules []Rule, none string) {
	if g.a.uploadKey.who.Inbox == "" {
		return g.a.policy.Rules, "none of your rules"
	}
	shared := func(r Rule) bool { return !r.isOnlyForInboxes() }
	return slices.DeleteFunc(slices.Clone(g.a.policy.Rules), shared), "none of the inbox's rules without principals"
}

// Function checks that the rollout's sender may invoke a Lambda function in an account, and returns the IAM role to invoke it with.
// The role parameter requests a specific role. If it is "", the admission policy chooses one.
func (g *Grant) Function(arn, account, role string) (acting.Role, error) {
	rules, none := g.rulesForCalls()
	for _, r := range rules {
		if found := r.role(Ask{Stack: addrs.StackRef{Account: account}, Role: role}); found != nil && matches(r.Functions, arn) {
			return *found.assumedBy(g.a.uploadKey.who), nil
		}
	}
	return acting.Role{}, g.denied(none + " has " + clip(arn) + " among its functions, and a role of its account")
}

// Request builds the deploy engine's request for one step of a rollout (a staged deploy to several environments), with the permissions in
// g. s names the cloud assembly and the stacks. sub holds the command and the stack parameters. Environment-agnostic stacks go to the given
// account.
func (g *Grant) Request(ctx context.Context, s Submission, sub run.Submission, account string) (request.Request, error) {
	a := g.a
	a.runID = s.RunID
	a.account = account
	sub.Commit = s.Commit
	a.startAudit(s.Caller, sub)
	req, err := a.submitted(ctx, s, sub)
	return req, asRejection(err)
}

// RequestFrom is like Request, but takes the assembly as an argument instead of reading it from an upload. The run publishes no assets.
// A revert has no assembly.
func (g *Grant) RequestFrom(ctx context.Context, asm *assembly.Assembly, s Submission, sub run.Submission, account string) (request.Request, error) {
	a := g.a
	a.runID = s.RunID
	a.account = account
	sub.Commit = s.Commit
	sub.Options.SkipAssets = true
	a.startAudit(s.Caller, sub)

	stacks := s.describedStacks()
	if asm != nil {
		var err error
		if stacks, err = s.stacksIn(asm, sub.Command); err != nil {
			return request.Request{}, err
		}
	}
	req, err := a.request(ctx, asm, stacks, sub, s.Region, s.Role)
	return req, asRejection(err)
}

// WithUploadsOf returns a copy of g that has the same permissions, but reads the archives and images that another caller uploaded.
// That caller is identified by key, the S3 key of any message that they uploaded.
func (g *Grant) WithUploadsOf(key string) *Grant {
	other := *g
	if p, ok := parseUploadKey(key); ok {
		other.a.uploader = p.who.Principal
	}
	return &other
}

// Assembly opens an uploaded zip file, identified by its digest, and calls use with the cloud assembly in it.
func (g *Grant) Assembly(ctx context.Context, digest string, use func(*assembly.Assembly) error) error {
	arch, asm, err := g.a.uploaded(ctx, digest)
	if err == nil {
		err = arch.rootCause(use(asm))
	}
	return asRejection(err)
}

// Role returns the IAM role that the admission policy assigns to the command in ask, or an error if g's caller may not run the command. The
// zero Role means that no role is assumed, and the control plane uses its own permissions.
func (g *Grant) Role(ask Ask) (acting.Role, error) {
	ask.Who = g.a.uploadKey.who
	ask.Own = g.a.admitter.Account
	role, no := g.a.policy.Decide(ask)
	if no != nil {
		return acting.Role{}, diag.Diagnostics{*no}
	}
	return *cmp.Or(role, &acting.Role{}), nil
}

// Covers reports whether any rule of the admission policy matches both g's caller and the stack, regardless of the command.
func (g *Grant) Covers(stack addrs.StackRef) bool {
	return g.a.policy.covers(Ask{Who: g.a.uploadKey.who, Stack: stack, Own: g.a.admitter.Account})
}
