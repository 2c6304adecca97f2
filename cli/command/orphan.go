package command

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

func newOrphan(env *environment, global *globalFlags) *cobra.Command {
	f := &ownershipFlags{}
	cmd := &cobra.Command{
		Use:   "orphan STACK RESOURCE…",
		Short: "Remove resources from a stack without deleting them",
		Long: `Orphan removes resources from a stack's state, either all of them or none. They stay in AWS, and the resources that
refer to them keep their values. Remove them from the app before the next deploy, or import them again.

Orphan reads the app, so it can remove a construct with everything in it. Use "slipway state rm" if you have no app,
or to remove the state of a whole stack.

RESOURCE is a logical ID, NESTED/ID in a nested stack, or a construct path.`,
		Example: `  slipway orphan Data Data/Logs --local
  slipway orphan Data Logs6819BB44 JobsDF1CC2D4 --yes --json`,
		Args: argumentsBetween(2, limits.Resources),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			in := &tasks.OrphanInput{}
			t := taskCall{command: tasks.Orphan, input: in}
			return env.changeOwners(ctx, global, args[:1], *f, t, "Remove these from the stack? They stay in AWS.", func(plane Plane, d desired) (err error) {
				in.Resources, err = env.resolveOrphans(ctx, plane, d, args[1:])
				return err
			})
		},
	}
	f.register(cmd)
	return cmd
}

// resolveOrphans returns the logical IDs of the deployed resources that match the addresses. A construct path matches every resource in
// that construct.
func (env *environment) resolveOrphans(ctx context.Context, plane Plane, d desired, addresses []string) (ids []string, err error) {
	declared := env.declaredResources(d.asm, d.stacks)
	// Logical IDs and full construct paths are passed on unchanged, because the deploy engine can resolve them itself. The CLI reads the
	// stack's state only if a resource is named in some other way. Only then does the user need permission to read the state.
	hasPaths := bytes.Contains(d.stacks[0].Template, []byte(`"aws:cdk:path"`))
	isPlain := func(address string) bool {
		path := strings.TrimSuffix(address, "/") + "/"
		return slices.ContainsFunc(declared, func(r addrs.Resource) bool {
			return r.Relative() == address || hasPaths && strings.HasPrefix(r.Path+"/", path)
		})
	}
	deployed := env.readResources(ctx, plane, d.stacks, slices.DeleteFunc(slices.Clone(addresses), isPlain))
	// Take the construct paths from the templates. State that was written by an earlier release, or by the cdkd tool, does not record them.
	paths := map[string]string{}
	for _, r := range declared {
		paths[r.String()] = r.Path
	}
	for i, r := range deployed.list {
		deployed.list[i].Path = cmp.Or(paths[r.String()], r.Path)
	}
	if len(deployed.list) == 0 {
		deployed.list = declared
	}
	for _, address := range addresses {
		var found []addrs.Resource
		if !isPlain(address) && !deployed.isLiteral(address) {
			if found, err = addrs.FindAll(deployed.list, address); err != nil {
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
