package command

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newOrphan(inv *invocation) *cobra.Command {
	f := &ownershipFlags{}
	cmd := &cobra.Command{
		Use:   "orphan [STACK] RESOURCE…",
		Short: "Remove resources from a stack without deleting them",
		Long: `Orphan removes resources from a stack's state, either all of them or none. They stay in AWS, and the resources that
refer to them keep their values. Remove them from the app before the next deploy, or import them again.

Orphan reads the app, so it can remove a construct with everything in it. Use "slipway state rm" if you have no app,
or to remove the state of a whole stack.

RESOURCE is a logical ID, NESTED/ID in a nested stack, or a construct path. You can leave out STACK if every
RESOURCE is a full construct path in the same stack.`,
		Example: `  slipway orphan Data/Logs --local
  slipway orphan Data Logs6819BB44 JobsDF1CC2D4 --yes --json`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && strings.Contains(args[0], "/") {
				return nil
			}
			return argumentsBetween(2, limits.Resources)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runOrphan(cmd.Context(), inv, f, args) },
	}
	f.register(cmd)
	return cmd
}

func runOrphan(ctx context.Context, inv *invocation, f *ownershipFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	var resources []string
	d, err := f.oneStack(ctx, b, args[:1], func(asm *assembly.Assembly) (stack []string, err error) {
		stack, resources, err = splitOrphanArguments(b, asm, args)
		return stack, err
	})
	if err != nil {
		return err
	}
	var in tasks.OrphanInput
	if in.Resources, err = resolveOrphans(ctx, b, d, resources); err != nil {
		return err
	}
	return changeState(ctx, b, taskCall{command: tasks.Orphan, input: in}.on(d), f.task, "Remove these from the stack? They stay in AWS.", d.printEdits)
}

// splitOrphanArguments returns the pattern of the stack, and the addresses of the resources. If the first argument is not a stack, it takes
// the arguments as the CDK CLI does: each is a construct path that begins with the path of its stack.
func splitOrphanArguments(b *backend, asm *assembly.Assembly, args []string) (stack, resources []string, _ error) {
	_, _, notAStack := assembly.Select(asm, args[:1], b.selector.WithDefaultEnvironment(assembly.SelectOptions{}))
	if notAStack == nil && len(args) == 1 {
		return nil, nil, usage(args[0]+" is a stack, and no resource of it is named",
			"Add the resources. ", diag.Slipway("state rm", "STACK"), " removes the state of a whole stack.")
	}
	owner := stackOfPath(asm, args[0])
	if notAStack == nil || owner == nil {
		return args[:1], args[1:], nil
	}
	for _, path := range args {
		if stackOfPath(asm, path) != owner {
			return nil, nil, usage(path+" is not a construct path in stack "+owner.DisplayName, "Orphan the resources of one stack at a time, and give each its full path.")
		}
		resources = append(resources, strings.TrimPrefix(path, "/"))
	}
	return []string{b.selector.PatternOf(owner)}, resources, nil
}

// stackOfPath returns the innermost stack that contains a construct, or nil.
func stackOfPath(asm *assembly.Assembly, path string) (owner *assembly.Stack) {
	for _, s := range asm.Stacks {
		inside, ok := strings.CutPrefix(strings.TrimPrefix(path, "/"), s.DisplayName+"/")
		if ok && inside != "" && (owner == nil || len(s.DisplayName) > len(owner.DisplayName)) {
			owner = s
		}
	}
	return owner
}

// resolveOrphans returns the logical IDs of the deployed resources that match the addresses. A construct path matches every resource in
// that construct.
func resolveOrphans(ctx context.Context, b *backend, d desired, addresses []string) (ids []string, err error) {
	declared := b.selector.DeclaredResources(d.asm, d.stacks)
	// Logical IDs and full construct paths are passed on unchanged, because the deploy engine can resolve them itself. The CLI reads the
	// stack's state only if a resource is named in some other way. Only then does the user need permission to read the state.
	hasPaths := bytes.Contains(d.stacks[0].Template, []byte(`"aws:cdk:path"`))
	isPlain := func(address string) bool {
		path := strings.TrimSuffix(address, "/") + "/"
		return slices.ContainsFunc(declared, func(r addrs.Resource) bool {
			return r.Relative() == address || hasPaths && strings.HasPrefix(r.Path+"/", path)
		})
	}
	deployed := b.addresses.ReadResources(ctx, d.stacks, slices.DeleteFunc(slices.Clone(addresses), isPlain))
	// Take the construct paths from the templates. State that was written by an earlier release, or by the cdkd tool, does not record them.
	paths := map[string]string{}
	for _, r := range declared {
		paths[r.String()] = r.Path
	}
	for i, r := range deployed.List {
		deployed.List[i].Path = cmp.Or(paths[r.String()], r.Path)
	}
	if len(deployed.List) == 0 {
		deployed.List = declared
	}
	for _, address := range addresses {
		var found []addrs.Resource
		if !isPlain(address) && !deployed.IsLiteral(address) {
			if found, err = addrs.FindAll(deployed.List, address); err != nil {
				return nil, err
			}
		}
		if len(found) == 0 {
			ids = append(ids, address)
		}
		for _, r := range found {
			ids = append(ids, r.Relative())
		}
	}
	return ids, nil
}
