package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// stacksToDestroy selects the stacks to destroy. A name that is not in the app is looked up among the deployed stacks. asm is nil if the
// app was not used.
func stacksToDestroy(ctx context.Context, b *backend, args []string, f *destroyFlags) (asm *assembly.Assembly, stacks []*assembly.Stack, err error) {
	onlyNames := len(args) > 0 && !f.selection.All && !slices.ContainsFunc(args, isPattern)
	if f.FromState && !onlyNames {
		return nil, nil, usage("--from-state needs the names of stacks, without patterns and --all",
			diag.Slipway("state list"), " shows the stacks that have been deployed.")
	}
	withApp := !f.FromState
	if withApp && onlyNames {
		app, _, err := synth.FindApp(synth.Options{App: f.app.App})
		if err != nil {
			return nil, nil, err
		}
		withApp = app != ""
	}
	if withApp {
		if asm, err = b.app.Synthesize(ctx, b.plane, f.app.ForDestroy()); err != nil {
			return nil, nil, withoutTheApp(err)
		}
	}
	if err := b.awaitSetupChecks(ctx); err != nil {
		return nil, nil, err
	}
	if withApp {
		args = b.selector.ExpandStages(ctx, asm, args)
	}
	var patterns []string
	var absent []*assembly.Stack
	for _, arg := range args {
		var unmatched error
		if withApp {
			if _, _, unmatched = assembly.Select(asm, []string{arg}, b.selector.WithDefaultEnvironment(assembly.SelectOptions{})); unmatched == nil || isPattern(arg) || f.selection.All {
				patterns = append(patterns, arg)
				continue
			}
		}
		s, err := deployedStack(ctx, b, arg, f.FromState, unmatched)
		if err != nil {
			return nil, nil, err
		}
		if !slices.ContainsFunc(absent, func(other *assembly.Stack) bool { return locate.RefOf(other) == locate.RefOf(s) }) {
			absent = append(absent, s)
		}
	}
	if len(absent) > 0 && len(patterns) > 0 {
		return nil, nil, usage("stack "+absent[0].Name+" is not in the app, and can't be destroyed together with stacks of the app", "Destroy it with a separate command.")
	}
	if len(absent) > 0 {
		stacks, err = orderByState(ctx, b.plane, absent)
		return nil, stacks, err
	}
	// Annotations apply only to deploying the templates, so destroy ignores them.
	opts := assembly.SelectOptions{All: f.selection.All, Exclusively: f.selection.Exclusively, Dependents: true}
	if stacks, err = b.selector.ChooseWithStages(ctx, asm, patterns, opts, assembly.NoStage); err != nil {
		return nil, nil, err
	}
	return asm, stacks, b.checkNotMoved(ctx, asm, stacks)
}

func isPattern(arg string) bool { return strings.ContainsAny(arg, "*?[{!@") }

// deployedStack returns the deployed stack that an address names. If the address has no account or region, the command's defaults apply. It
// never searches other accounts or regions, because a stack there may belong to someone else.
//
// unmatched is the error from an earlier attempt to find the address in the CDK app, or nil.
func deployedStack(ctx context.Context, b *backend, address string, fromState bool, unmatched error) (*assembly.Stack, error) {
	a := addrs.ParseStack(address)
	if a.Nested != "" {
		return nil, usage(address+" is a nested stack", "Destroy "+a.Name+", or remove the nested stack from the app and deploy it.")
	}
	name := a.DefaultName()
	ref := locate.TargetOf(&assembly.Stack{Account: a.Account, Region: a.Region, Name: name}, b.selector.Home)
	if _, err := b.selector.Scope.Narrowed(address, ref); err != nil {
		return nil, err
	}
	s := locate.StackAt(ref)
	s.AccountAssigned = b.selector.Scope.Account != "" || a.Account != ""
	deployed, err := b.selector.DeployedWithNames(ctx, []*assembly.Stack{s})
	if err != nil {
		return nil, err
	}
	onlyLog := b.plane.Capabilities().Reports != nil
	if !onlyLog && !locate.IsAmong(deployed, ref) {
		// A first deploy that was killed may have created resources without saving any state. The destroy recovers that interrupted run.
		locked, err := locate.Scope{StateAccount: b.selector.Scope.StateAccount}.Locks(ctx, locate.StatesOf(b.plane), name)
		if err != nil {
			return nil, err
		}
		deployed = append(deployed, locate.Identities(locked)...)
	}
	if locate.IsAmong(deployed, ref) || onlyLog && fromState {
		if unmatched != nil {
			b.Streams.Notice("The app has no stack %s. Using the state of the stack with that name in %s.", name, locate.DescribePlace(ref))
		}
		return s, nil
	}
	d := notDeployed(ctx, b, diag.Error, ref, deployed)
	switch {
	case len(deployed) > 0:
	case unmatched != nil:
		return nil, unmatched
	case onlyLog:
		d.Summary = fmt.Sprintf("no recent run has deployed stack %q", name)
		d.Next = "Check the name. If the stack's last deploy is older than the run log, add --from-state."
	}
	return nil, diag.Diagnostics{d}
}

// notDeployed returns a diagnostic saying that there is no stack to destroy at ref. The namesakes argument lists the stacks with the same
// name that are deployed elsewhere.
func notDeployed(ctx context.Context, b *backend, severity diag.Severity, ref addrs.StackRef, namesakes []addrs.StackRef) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: severity, Code: "stack_not_deployed", Summary: fmt.Sprintf("stack %q is not deployed in %s", ref.Name, locate.DescribePlace(ref)),
	}.WithNext(diag.Slipway("state list"), " shows the stacks that have been deployed.")
	if len(namesakes) > 0 {
		d.Detail = "a stack with that name is deployed in " + locate.DescribePlace(namesakes[0])
		d.Next = stackgroup.ReadData(ctx, locate.StatesOf(b.plane), namesakes[0]).Sentence() +
			" To see what a destroy of that one would delete, add --account " + namesakes[0].Account + " --region " + namesakes[0].Region + " --dry-run."
	}
	return d
}

// warnDeployedElsewhere warns if a destroy found nothing in the caller's account, but a stack of the same name exists elsewhere. It applies
// only if neither the app nor the command names an account.
func warnDeployedElsewhere(ctx context.Context, b *backend, stacks []*assembly.Stack) {
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return s.Account != "" })
	if len(stacks) == 0 || b.selector.Scope.Account != "" {
		return
	}
	deployed, err := b.selector.DeployedWithNames(ctx, stacks)
	if err != nil {
		b.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "stack_not_searched", Summary: "it is not known whether the stacks are deployed in another account", Detail: err.Error(),
		}})
		return
	}
	for _, s := range stacks {
		ref := locate.TargetOf(s, b.selector.Home)
		namesakes := slices.DeleteFunc(slices.Clone(deployed), func(at addrs.StackRef) bool { return at.Name != s.Name })
		if len(namesakes) > 0 && !locate.IsAmong(namesakes, ref) {
			b.Streams.Diagnostics(diag.Diagnostics{notDeployed(ctx, b, diag.Warning, ref, namesakes)})
		}
	}
}

// orderByState sorts the stacks of one account and region in dependency order. Each stack's state lists the exports and outputs that the
// stack reads, and these determine its dependencies.
func orderByState(ctx context.Context, plane plane.Plane, stacks []*assembly.Stack) (ordered []*assembly.Stack, err error) {
	if len(stacks) == 1 {
		return stacks, nil
	}
	if slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return s.Env() != stacks[0].Env() }) {
		return nil, usage("stacks that are not in the app can be destroyed together only in one account and region", "Destroy the stacks one at a time.")
	}
	if plane.Capabilities().Reports != nil {
		return nil, refusal("unsupported_in_mode", "the order of the stacks is in their state, which the callers of a control plane can't read",
			"Destroy the stacks one at a time.")
	}
	reads := map[*assembly.Stack][]string{}
	for _, s := range stacks {
		files, err := locate.StatesOf(plane).Find(ctx, locate.RefOf(s))
		if err != nil {
			return nil, err
		}
		rec, err := files.Look(ctx)
		if state.IsNotFound(err) {
			continue // The stack has no state, because its first deploy was killed.
		}
		if err != nil {
			return nil, err
		}
		for _, i := range rec.Imports {
			reads[s] = append(reads[s], i.SourceStack)
		}
		for _, o := range rec.OutputReads {
			reads[s] = append(reads[s], o.SourceStack)
		}
	}
	visited := map[*assembly.Stack]bool{}
	var visit func(*assembly.Stack)
	visit = func(s *assembly.Stack) {
		if visited[s] {
			return
		}
		visited[s] = true
		for _, source := range stacks {
			if !slices.Contains(reads[s], source.Name) {
				continue
			}
			visit(source)
			// After visit, source is in ordered unless the stacks form a dependency cycle. Leave out a dependency that would close a cycle.
			if slices.Contains(ordered, source) {
				s.DependsOn = append(s.DependsOn, source.Name)
			}
		}
		ordered = append(ordered, s)
	}
	for _, s := range stacks {
		visit(s)
	}
	return ordered, nil
}

// withoutTheApp adds to the error of a failed app that a destroy does not need it.
func withoutTheApp(err error) error {
	failures, ok := errors.AsType[diag.Diagnostics](err)
	if !ok || failures[0].Code != "app_failed" {
		return err
	}

	return failures.WithNext(diag.Slipway("destroy", "STACK").Flags("--from-state"), " needs no app. ", failures[0].Next)
}
