//go:build !localonly

package command

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/bootstrap"
)

// admit makes the control plane work under the execution role.
func (env *environment) admit(ctx context.Context, plane Plane, in *installation) error {
	rec, _, err := plane.States().Load(ctx, bootstrap.RoleStackName(in.name), in.region)
	if err != nil {
		return err
	}
	role, _ := rec.Outputs["RoleArn"].(string)
	stands, err := bootstrap.WritePolicy(ctx, plane.States().Objects, role)
	if err == nil && !stands {
		env.streams.Notice("The policy slipway/policy.json is yours and was left as it is; the execution role is %s.", role)
		policy, unread := admission.ReadPolicy(ctx, plane.States().Objects)
		if lacking := bootstrap.UnnamedCommands(policy); unread == nil && len(lacking) > 0 {
			env.streams.Notice("Until one of its rules has them in \"commands\", nobody may run: %s.", strings.Join(lacking, ", "))
		}
	}
	return err
}
