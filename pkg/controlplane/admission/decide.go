package admission

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Who identifies a caller. A caller is either an IAM principal or an inbox, which is an S3 prefix whose uploads are deployed
// automatically.
type Who struct{ Principal, Inbox string }

func (w Who) String() string {
	if w.Inbox != "" {
		return layout.InboxPrefix + w.Inbox
	}
	return w.Principal
}

// Ask is the question that is put to the admission policy: may this caller run this command on this stack?
type Ask struct {
	Who     Who
	Command runlog.Command
	// Of is the command that is being planned or cancelled, if Command is "plan" or "cancel".
	Of      runlog.Command
	Stack   addrs.StackRef
	Options request.Options
	// Role is the ARN of the IAM role that the caller wants the command to run under. If it is "", the admission policy chooses the role.
	Role string
	// Own is the ID of the AWS account in which the control plane (the service that runs the deploys) is installed.
	Own string
	// Pruned is true if the question is about the destroy of a stack that a deploy prunes.
	Pruned bool
}

// migrated returns the name of the CloudFormation stack that the migrate command would take over and then delete. That name can differ from
// a.Stack.Name. For any other command, it returns a.Stack.Name.
func (a Ask) migrated() string {
	var in tasks.HandoverInput
	// Input that can't be decoded is treated as having no name. That is safe, because the migrate command rejects such input when it
	// starts.
	if a.Command != tasks.Migrate || a.Options.Task == nil || decodeStrict(a.Options.Task.Input, &in) != nil || in.Name == "" {
		return a.Stack.Name
	}
	return cfn.Name(in.Name)
}

// changesControlPlane reports whether a request would change a stack deployed by `slipway bootstrap`. To allow such a change, a rule must
// list the stack by its exact name.
func (a Ask) changesControlPlane() bool {
	return a.Stack.Account == a.Own && descriptor.IsOwnStack(a.Stack.Name) && tasks.Changes(a.Command)
}

// isDestroyStepOfInbox reports whether an inbox's flow would destroy a stack, or plan that.
func (a Ask) isDestroyStepOfInbox() bool {
	destroys := a.Command == runlog.CommandDestroy || (a.Command == runlog.CommandPlan && a.Of == runlog.CommandDestroy)
	return a.Who.Inbox != "" && destroys && !a.Pruned
}

// isOnlyForInboxes reports whether a rule was written for inboxes alone. A rule that they share with principals may allow those principals
// much that a plain upload could never do, so it does not let a flow destroy a stack, send a request or invoke a function.
func (r Rule) isOnlyForInboxes() bool { return len(r.Principals) == 0 }

// condition is one requirement that a rule of the admission policy must meet to allow a request, such as allowing the stack's region.
type condition struct {
	holds func(Rule) bool
	// unmetReason says why one rule fails the requirement. denialMessage is the caller's error if no rule meets it.
	unmetReason, denialMessage string
}

// conditions returns the conditions that a rule must meet to allow the request, in the order in which they are checked.
func (a Ask) conditions() []condition {
	const none, forStack, forIt = "none of your rules ", "for the stack ", "for it "
	allowing := func(holds func(Rule) bool, scope, what string) condition {
		return condition{holds, "it does not allow " + what, none + scope + "allows " + what}
	}
	migrated := "the CloudFormation stack " + clip(a.migrated())
	list := []condition{
		{func(r Rule) bool { return r.matchesCaller(a.Who) }, "it is not for " + a.Who.String(), "no rule of this control plane's policy is for " + a.Who.String()},
		{func(r Rule) bool { return matches(r.Stacks, a.Stack.Name) }, "it is not for stack " + a.Stack.Name, none + "is for stack " + a.Stack.Name},
		{func(r Rule) bool { return !a.changesControlPlane() || slices.Contains(r.Stacks, a.Stack.Name) },
			"the stack belongs to a control plane, and the rule does not list its exact name", none + "lists the exact name of " + a.Stack.Name + ", which belongs to a control plane"},
		{func(r Rule) bool { return matches(r.Stacks, a.migrated()) }, "it is not for " + migrated, none + forIt + "is also for " + migrated},
		allowing(func(r Rule) bool { return r.allowsCommand(a) }, forStack, describeCommand(a)),
		allowing(func(r Rule) bool { return r.allowsAccount(a) }, forStack, describeCommand(a)+" in account "+a.Stack.Account),
		allowing(func(r Rule) bool { return r.allowsRegion(a) }, forStack, describeCommand(a)+" in region "+a.Stack.Region),
		allowing(func(r Rule) bool { return a.Role == "" || r.role(a) != nil }, forIt, "role "+clip(a.Role)),
		{func(r Rule) bool { return len(r.Roles) == 0 || r.role(a) != nil }, "it has no role of account " + a.Stack.Account, none + forIt + "has a role of account " + a.Stack.Account},
	}
	if a.isDestroyStepOfInbox() {
		list = append(list, condition{
			Rule.isOnlyForInboxes, "it has principals, so it does not let an inbox's flow destroy a stack",
			"an inbox's flow may destroy a stack only under a rule without principals, and no such rule allows it",
		})
	}
	list = append(list, a.previewConditions()...)
	if a.Options.ImportExisting {
		imports := func(r Rule) bool { return r.Lists(tasks.Import) }
		list = append(list, allowing(imports, forIt, "the command import, which --import-existing-resources needs"))
	}
	set := option.Guarded(a.Options)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if set[name] {
			allows := func(r Rule) bool { return slices.Contains(r.Options, "*") || slices.Contains(r.Options, name) }
			list = append(list, allowing(allows, forIt, "the option "+name))
		}
	}
	return list
}

// Explain returns one string per rule: the first reason why the rule does not allow the request, or "" if the rule allows it. The first
// rule that allows a request determines the execution role.
func (p Policy) Explain(a Ask) []string {
	reasons := make([]string, len(p.Rules))
	conditions := a.conditions()
	for i, r := range p.Rules {
		if at := slices.IndexFunc(conditions, func(c condition) bool { return !c.holds(r) }); at >= 0 {
			reasons[i] = conditions[at].unmetReason
		}
	}
	return reasons
}

// Decide checks a request against the policy. If the request is allowed, it returns the role to assume, or nil for the control plane's own
// permissions. Otherwise it returns a diagnostic that says what is missing, without revealing other callers' rules.
func (p Policy) Decide(a Ask) (*acting.Role, *diag.Diagnostic) {
	r, no := p.ruleFor(a)
	if no != nil {
		return nil, no
	}
	return r.role(a).assumedBy(a.Who), nil
}

// ruleFor returns the first rule of the admission policy that allows a request. If no rule does, it returns a diagnostic that says why.
func (p Policy) ruleFor(a Ask) (Rule, *diag.Diagnostic) {
	rules := slices.Clone(p.Rules)
	for _, c := range a.conditions() {
		if !slices.ContainsFunc(rules, c.holds) {
			no := denied(a, c.denialMessage)
			adviseAccounts(no, a, rules)
			return Rule{}, no
		}
		rules = slices.DeleteFunc(rules, func(r Rule) bool { return !c.holds(r) })
	}
	return rules[0], nil
}

// maxAdvisedAccounts limits how many accounts a refusal names.
const maxAdvisedAccounts = 10

// adviseAccounts adds the accounts to a refusal in which the caller may run the command on the stack, unless the request is for one of them.
func adviseAccounts(no *diag.Diagnostic, a Ask, rules []Rule) {
	var accounts []string
	for _, r := range rules {
		switch {
		case !r.matchesCaller(a.Who) || !matches(r.Stacks, a.Stack.Name) || !r.allowsCommand(a):
		case r.allowsAccount(a):
			return
		case len(r.Accounts) == 0:
			accounts = append(accounts, a.Own)
		default:
			accounts = append(accounts, r.Accounts...)
		}
	}
	if len(accounts) == 0 {
		return
	}

	allowed := "Your rules allow it in these accounts: " + texts.FirstFew(collections.SortUnique(accounts), maxAdvisedAccounts) + ". "
	switch {
	case a.Stack.Account != a.Own:
		no.Next = allowed + no.Next
	case a.Who.Inbox != "":
		no.Next = allowed + "Name one in the stack's env, or name its execution role in slipway.json."
	default:
		no.Next = allowed + "Name one with --account, or in the stack's env."
	}
}

// covers reports whether any rule of the policy matches both the caller and the stack (its name, account and region). It ignores which
// commands the rule allows.
func (p Policy) covers(a Ask) bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool {
		return r.matchesCaller(a.Who) && matches(r.Stacks, a.Stack.Name) && r.allowsAccount(a) && r.allowsRegion(a)
	})
}

// assumedBy returns the arguments for assuming the IAM role r on behalf of a caller: its ARN, the external ID and, if enabled, the source
// identity. It returns nil if r is nil.
func (r *Role) assumedBy(who Who) *acting.Role {
	if r == nil {
		return nil
	}
	role := &acting.Role{ARN: r.ARN, ExternalID: r.ExternalID}
	if r.SourceIdentity {
		role.SourceIdentity = sourceIdentity(who.String())
	}
	return role
}

// STS requires a source identity to consist of 2 to 64 characters from the set [\w+=,.@-]
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html).
var notInSourceIdentity = lazy.Regexp(`[^\w+=,.@-]`)

const maxSourceIdentity = 64

// sourceIdentity turns "AROA…:ann" into "AROA….ann", and "inbox/web" into "inbox.web". If the name is too long, its end is replaced by a
// hash.
func sourceIdentity(who string) string {
	name := notInSourceIdentity().ReplaceAllString(who, ".")
	if len(name) >= 2 && len(name) <= maxSourceIdentity {
		return name
	}
	sum := sha256.Sum256([]byte(who))
	suffix := "-" + hex.EncodeToString(sum[:4])
	return name[:min(len(name), maxSourceIdentity-len(suffix))] + suffix
}

func (r Rule) allowsRegion(a Ask) bool {
	return len(r.Regions) == 0 || matches(r.Regions, a.Stack.Region)
}

func (r Rule) matchesCaller(w Who) bool {
	if w.Inbox != "" {
		return matches(r.Inboxes, w.Inbox)
	}
	return w.Principal != "" && matches(r.Principals, w.Principal)
}

// Lists reports whether the rule's Commands include a command: by its name, by "*", or by default.
func (r Rule) Lists(command runlog.Command) bool {
	switch {
	case len(r.Commands) == 0:
		return command == runlog.CommandDeploy || command == runlog.CommandPlan || command == runlog.CommandCancel
	case slices.Contains(r.Commands, "*") && command != CommandApprove && command != tasks.Freeze:
		return slices.Contains(knownCommands(), string(command))
	}
	return slices.Contains(r.Commands, string(command))
}

func (r Rule) allowsCommand(a Ask) bool {
	// A rule that allows a command (a.Of) also allows planning and cancelling it. For all other commands, a.Of is ignored.
	about := a.Command == runlog.CommandPlan || a.Command == runlog.CommandCancel
	return r.Lists(a.Command) || (about && r.Lists(a.Of)) || (a.reverts() && r.Lists(CommandRevert))
}

func (r Rule) allowsAccount(a Ask) bool {
	if len(r.Accounts) == 0 {
		return a.Stack.Account == a.Own
	}
	return matches(r.Accounts, a.Stack.Account)
}

// role returns the first of the rule's IAM roles that is in the stack's account. If the request asks for a specific role, only that role
// matches. The result is nil if no role matches.
func (r Rule) role(a Ask) *Role {
	for _, role := range r.Roles {
		if role.account() == a.Stack.Account && (a.Role == "" || a.Role == role.ARN) {
			return &role
		}
	}
	return nil
}

func matches(patterns []string, s string) bool {
	return texts.MatchesAny(patterns, s)
}

func describeCommand(a Ask) string {
	switch {
	case a.reverts() && a.Command != runlog.CommandCancel:
		return "revert or deploy"
	case a.Of != "" && a.Command == runlog.CommandPlan:
		return string(runlog.CommandPlan) + " (of " + string(a.Of) + ")"
	case a.Of != "":
		return string(a.Command) + " (of a " + string(a.Of) + ")"
	}
	return string(a.Command)
}

func denied(a Ask, why string) *diag.Diagnostic {
	return &diag.Diagnostic{
		Severity: diag.Error, Code: codes.NotAdmitted, Stack: a.Stack.Name, Summary: "the control plane does not allow this", Detail: why,
		Next: "An administrator of the control plane can add a rule to " + layout.PolicyKey + ". Your ID in that file is " + a.Who.String() + ".",
	}
}
