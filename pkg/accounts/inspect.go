package accounts

import (
	"cmp"
	"context"
	"errors"
	"path"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
)

// Inspect assumes the role of the stack in ctx as a deploy would, and reads its policies and the asset storage of its account.
func (a *Accounts) Inspect(ctx context.Context, r inspection.Request) inspection.Role {
	actor := acting.Of(ctx)
	found := inspection.Role{ARN: actor.Role.ARN}

	var err error
	if found.Unusable, err = a.Check(ctx, actor.Stack.Account); err != nil {
		found.Unusable = &diag.From(err)[0]
	}
	if found.Unusable != nil {
		return found
	}

	role, err := attached.ReadRole(ctx, iam.NewFromConfig(a.Config(actor.Stack.Account, actor.Stack.Region)), path.Base(actor.Role.ARN))
	found.Grants = role.Grants
	if err := cmp.Or(err, role.Unread); err != nil {
		found.Unread = err.Error()
	}

	// The results have the errors.
	found.Storage, _ = parallel.Map(r.Regions, func(region string) (inspection.Storage, error) {
		return a.InspectStorage(ctx, actor.Stack.Account, region, r), nil
	})
	return found
}

// InspectStorage reads the asset storage that deploys use in an account and a region.
func (a *Accounts) InspectStorage(ctx context.Context, account, region string, r inspection.Request) inspection.Storage {
	if r.OwnStorage {
		own := a.InspectTargets(ctx, assetstore.OnboardedNames(account, region).Targets(account, region))
		if !own[0].Missing && own[0].Unread == "" {
			return inspection.Storage{Region: region, Targets: own}
		}
	}

	found := inspection.Storage{Region: region}
	found.Targets = a.InspectTargets(ctx, assetstore.CDKNames(r.Qualifier, account, region).Targets(account, region))

	// `slipway onboard` can create storage with the same names, so only this parameter proves that there is a bootstrap stack.
	parameter := "/cdk-bootstrap/" + cmp.Or(r.Qualifier, assetstore.DefaultQualifier) + "/version"
	_, err := a.ssm(account, region).GetParameter(ctx, &ssm.GetParameterInput{Name: &parameter})
	found.Bootstrapped = err == nil
	if err != nil && awscall.Code(err) != "ParameterNotFound" {
		found.Unread = "ssm:GetParameter on " + parameter + " would show whether it does, but failed: " + err.Error()
	}
	return found
}

// InspectTargets finds out whether some buckets and repositories exist.
func (a *Accounts) InspectTargets(ctx context.Context, targets []asset.Target) []inspection.Target {
	checker := NewAssetStorage(a, false)
	return collections.Map(targets, func(t asset.Target) inspection.Target {
		err := checker.CheckTarget(ctx, t)
		found := inspection.Target{Target: t, Missing: errors.As(err, new(*asset.MissingTargetError))}
		if err != nil && !found.Missing {
			found.Unread = err.Error()
		}
		return found
	})
}
