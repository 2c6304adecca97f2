package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Previews restricts a policy rule to previews, which are temporary groups of stacks that expire. Such a rule allows changes only to the
// stacks of a preview. A rule without this setting never allows deploying a preview.
type Previews struct {
	// MaxLife is the maximum value of --expires, such as "7d".
	MaxLife string `json:"maxLife"`
	// MaxCount is the maximum number of previews. A preview counts towards it if the preview has a stack that matches the rule's Stacks and
	// Accounts.
	MaxCount int `json:"maxCount"`
}

// check returns an error if MaxLife or MaxCount is out of range. A nil p is valid.
func (p *Previews) check() error {
	switch {
	case p == nil:
	case p.maxTTL() < time.Second || p.maxTTL() > stackgroup.MaxLife:
		return fmt.Errorf(`previews: "maxLife" is %q, and must be a duration from 1s to 365d`, p.MaxLife)
	case p.MaxCount < 1:
		return errors.New(`previews: "maxCount" must be at least 1`)
	}
	return nil
}

// maxTTL parses the MaxLife field as a duration. It returns 0 if the value is invalid.
func (p *Previews) maxTTL() time.Duration {
	life, _ := input.ParseDuration(p.MaxLife)
	return life
}

// previewConditions returns the checks on a policy rule's Previews field. A preview is a temporary group of stacks. Deploying one needs a
// rule that has the field, with a long enough MaxLife. Changing any other stack needs a rule without the field. The request's claim to be
// for a preview is trusted here. The deploy engine later verifies, under each stack's lock, that only that preview's stacks change.
func (a Ask) previewConditions() []condition {
	const none = "none of your rules for the stack allows "
	group := a.Options.Group
	switch {
	case group.Preview && (a.Command == runlog.CommandDeploy || a.Command == runlog.CommandPlan && a.Of == runlog.CommandDeploy):
		long := "a preview that expires after " + group.Life().String()
		return []condition{
			{func(r Rule) bool { return r.Previews != nil }, "it does not allow previews", none + "previews"},
			{func(r Rule) bool { return r.Previews != nil && group.Life() <= r.Previews.maxTTL() }, "it does not allow " + long, none + long},
		}
	case group.Preview && removesChanges(a.Command), !tasks.Changes(a.Command):
		return nil
	}
	return []condition{{func(r Rule) bool { return r.Previews == nil }, "it is only for previews", none + describeCommand(a) + " outside a preview"}}
}

// removesChanges reports whether a command only removes what deploys have done.
func removesChanges(command runlog.Command) bool {
	return command == runlog.CommandDestroy || command == runlog.CommandRollback
}

// impliedPreview returns the group under which a request is judged. A destroy or rollback of stacks by name counts as one of their preview,
// if they all belong to the same one and no other rule allows the command. That choice ignores the options and the role, so that neither
// can select a rule without an approval.
func (a *uploadAdmission) impliedPreview(ctx context.Context, sub run.Submission, stacks []addrs.StackRef) (stackgroup.Spec, error) {
	command := sub.Command
	if command == runlog.CommandPlan {
		command = sub.Of
	}
	denied := func(stack addrs.StackRef) bool {
		_, no := a.policy.ruleFor(Ask{Who: a.uploadKey.who, Command: command, Stack: stack, Own: a.admitter.Account})
		return no != nil
	}
	if !removesChanges(command) || sub.Options.Group != (stackgroup.Spec{}) || !slices.ContainsFunc(stacks, denied) {
		return sub.Options.Group, nil
	}
	e := a.admitter.Engine
	all, err := stackgroup.Index{Objects: e.Objects, States: stackstate.New(e.States, e.Log)}.Read(ctx)
	for _, g := range all.Sorted() {
		outside := func(stack addrs.StackRef) bool {
			return !slices.ContainsFunc(g.Stacks, func(member stackgroup.Entry) bool { return member.StackRef == stack })
		}
		if g.Preview && !slices.ContainsFunc(stacks, outside) {
			return stackgroup.Spec{Name: g.Name, Preview: true}, nil
		}
	}
	return stackgroup.Spec{}, err
}

// admitGroup checks what a deploy does to stacks that it does not deploy. If it prunes (destroys) a stack that is empty or has left its
// group, a rule must allow destroying that stack. If the group is a preview, the deploy postpones the expiry of all its stacks, so the
// caller needs a rule for each of them.
func (a *uploadAdmission) admitGroup(ctx context.Context, req *request.Request) error {
	group := req.Options.Group
	prunes := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.Part.Pruned })
	if (group.Name == "" && !prunes) || !(run.Submission{Command: req.Command, Of: req.Of}).Deploys() {
		return nil
	}
	deploy := Ask{Who: a.uploadKey.who, Command: req.Command, Of: req.Of, Options: req.Options, Role: req.RoleAsked, Own: a.admitter.Account}
	var refused diag.Diagnostics
	for i := range req.Stacks {
		s := &req.Stacks[i]
		rule, no := a.policy.ruleFor(deploy.forStack(*s))
		switch {
		case no != nil && s.Part.Emptied:
			no.Detail = texts.JoinNonEmpty("; ", "the stack has no resources any more, so the deploy would destroy it", no.Detail)
			refused = append(refused, *no)
		case no != nil:
			refused = append(refused, *no)
		case s.Part.Pruned:
			s.Role = rule.role(deploy.forStack(*s)).assumedBy(deploy.Who)
			s.Approval = toRequest(a.policy.Approvals(deploy.forStack(*s))...)
		case group.Preview:
			s.Part.Limit = &stackgroup.Limit{Stacks: rule.Stacks, Accounts: rule.Accounts, Max: rule.Previews.MaxCount}
			if len(rule.Accounts) == 0 {
				s.Part.Limit.Accounts = []string{deploy.Own}
			}
		}
		if s.Part.Pruned && i < audit.MaxStacks {
			// An empty stack is listed already, with the role of a deploy.
			a.audit.Stacks = slices.DeleteFunc(a.audit.Stacks, func(listed runlog.AuditedStack) bool { return listed.StackRef == s.StackRef })
			a.audit.Stacks = append(a.audit.Stacks, runlog.AuditedStack{StackRef: s.StackRef, Role: cmp.Or(s.Role, &acting.Role{}).ARN})
		}
	}
	if refused != nil || !group.Preview {
		return refused.Err()
	}
	e := a.admitter.Engine
	all, err := stackgroup.Index{Objects: e.Objects, States: stackstate.New(e.States, e.Log)}.Read(ctx)
	for _, member := range all[group.Name].Stacks {
		extend := Ask{Who: deploy.Who, Command: req.Command, Of: req.Of, Stack: member.StackRef, Options: request.Options{Group: group}, Own: deploy.Own}
		if _, no := a.policy.ruleFor(extend); no != nil {
			return rejection(codes.NotAdmitted, "the name "+group.Name+" is taken", "its group has a stack for which your rules don't allow this preview",
				"Choose another name.")
		}
	}
	return err
}

// forStack returns a copy of the request that applies to the given stack. If the deploy prunes (removes) that stack, the copy's command is
// "destroy".
func (a Ask) forStack(s request.Stack) Ask {
	a.Stack = s.StackRef
	a.Pruned = s.Part.Pruned
	switch {
	case !s.Part.Pruned:
	case a.Command == runlog.CommandPlan:
		a.Of = runlog.CommandDestroy
	default:
		a.Command = runlog.CommandDestroy
	}
	return a
}
