package lookup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/sandbox/published"
)

// ForThisRun wraps a lookup result that may be used only for the current synthesis. It must not be cached for later ones.
type ForThisRun struct{ Value any }

// Local returns the registry for runs without an AWS account. The availability-zones lookup returns the sandbox's zones, {region}a to
// {region}c. The ssm lookup supports the public parameters that every account has. The results of both are made up, so they are wrapped in
// ForThisRun. Any other lookup fails with an explanation.
func Local() *Registry {
	r := &Registry{why: func(kind string) error {
		return &UnavailableError{Kind: kind, Local: slices.Contains(Kinds(), kind)}
	}}
	r.Register("availability-zones", Func(localZones))
	r.Register("ssm", Func(publicParameter))
	return r
}

func localZones(_ context.Context, q Query) (any, error) {
	if q.Region == "" {
		return nil, errors.New("no region is known; give --region or set AWS_REGION")
	}
	return ForThisRun{[]any{q.Region + "a", q.Region + "b", q.Region + "c"}}, nil
}

func publicParameter(_ context.Context, q Query) (any, error) {
	name, _ := q.Props["parameterName"].(string)
	value, ok := published.Parameter(q.Region, name)
	if !ok {
		return nil, fmt.Errorf("%s is not a public AWS parameter: %w", name, &UnavailableError{Kind: q.Kind, Local: true})
	}
	return ForThisRun{value}, nil
}
