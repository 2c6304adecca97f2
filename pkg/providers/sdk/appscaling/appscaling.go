// Package appscaling provisions scalable targets and their policies through the API of Application Auto Scaling. Its create calls
// overwrite an existing resource, so both providers check for one first. The physical IDs are the same as Cloud Control's.
package appscaling

import (
	"context"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the providers for the Application Auto Scaling resource types.
func Service() sdk.Set {
	return mapped.Service("application-autoscaling", []mapped.Refusal{
		{Code: "ObjectNotFoundException", Is: provider.KindNotFound},
		{Code: "ValidationException", Saying: "found for service namespace", Is: provider.KindNotFound},
		{Code: "ValidationException", Saying: "that you tried to tag already exists", Is: provider.KindAlreadyExists},
		{Code: "ValidationException", Saying: "Unable to assume IAM role", Is: provider.KindPropagation},
	}, target(), policy())
}

// targetKey parses the physical ID "resource|dimension|namespace".
func targetKey(id string) mapped.Doc {
	parts := append(strings.Split(id, "|"), "", "")
	return mapped.Doc{"ResourceId": parts[0], "ScalableDimension": parts[1], "ServiceNamespace": parts[2]}
}

// mustExist makes an update step check first that the resource exists. Otherwise, updating a deleted resource would recreate it.
func mustExist(r *mapped.Resource, f mapped.Facet) mapped.Facet {
	put := f.Put
	f.Put = func(ctx context.Context, c *mapped.Call) error {
		if _, err := r.Describe(ctx, c); err != nil {
			return err
		}
		return put(ctx, c)
	}
	return f
}

// policyID matches "ARN|dimension", or the bare ARN of a policy that was imported from CloudFormation.
var policyID = lazy.Regexp(`:resource/([^/]+)/(.+):policyName/(.+?)(?:\|([\w-]+:[\w-]+:\w+))?$`)

func policy() mapped.Kind {
	targetOf := func(c *mapped.Call) mapped.Doc {
		if id := c.Known("ScalingTargetId"); id != nil {
			return targetKey(sdk.Text(id))
		}
		return mapped.Doc{"ResourceId": c.Known("ResourceId"), "ScalableDimension": c.Known("ScalableDimension"), "ServiceNamespace": c.Known("ServiceNamespace")}
	}
	r := &mapped.Resource{
		Type: "AWS::ApplicationAutoScaling::ScalingPolicy", Fixed: "PolicyName ResourceId ScalableDimension ScalingTargetId ServiceNamespace",
		Create: "PutScalingPolicy", Get: "DescribeScalingPolicies", At: "ScalingPolicies/0", Delete: "DeleteScalingPolicy",
		ID: "{.PolicyARN}", Attributes: mapped.Templates{"Arn": "{.PolicyARN}"},
		KeyOf: func(id string) mapped.Doc {
			m := policyID().FindStringSubmatch(id)
			if m == nil {
				return nil
			}
			key := mapped.Doc{"ServiceNamespace": m[1], "ResourceId": m[2], "PolicyName": m[3], "PolicyNames": []any{m[3]}}
			if m[4] != "" {
				key["ScalableDimension"] = m[4]
			}
			return key
		},
		Sending: func(_ context.Context, c *mapped.Call, in mapped.Doc) error {
			delete(in, "ScalingTargetId")
			maps.Copy(in, targetOf(c))
			return nil
		},
	}
	k := r.Kind(mustExist(r, r.Update(r.Create, "PolicyType PredictiveScalingPolicyConfiguration StepScalingPolicyConfiguration TargetTrackingScalingPolicyConfiguration", nil)))
	create := k.Create
	k.Create = func(ctx context.Context, c *mapped.Call) (string, error) {
		arn, err := create(ctx, c)
		return arn + "|" + mapped.Text(targetOf(c), "ScalableDimension"), err
	}
	k.Delete = func(ctx context.Context, c *mapped.Call) error { return r.Do(ctx, c, r.Delete, targetOf(c)) }
	k.LookFirst = true
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		out, err := r.Ask(ctx, c, r.Get, sdk.Filled(targetOf(c), mapped.Doc{"PolicyNames": []any{c.Text("PolicyName")}}))
		p := mapped.Object(out, r.At)
		if p["PolicyName"] != c.Text("PolicyName") {
			return sdk.Found{}, err
		}
		return sdk.Found{ID: mapped.Text(p, "PolicyARN") + "|" + mapped.Text(p, "ScalableDimension"), Properties: sdk.From(c.Type, p, nil)}, nil
	}
	return k
}
