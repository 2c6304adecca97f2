package durable

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// Precheck is what Engine.Precheck has found out about a rollout without drivers.
type Precheck struct {
	// Problems are the mistakes that the rollout's program has found in the flow. If there are any, the other fields are empty.
	Problems []rollout.Data
	// Work has the runs that the steps would start, and the plans that stand for their reads.
	Work []Work
	// Origins are the origins of the URLs that the flow's probes name.
	Origins []string
}

// Precheck runs the checks that precede a rollout's first step. It stores nothing, and asks the Site nothing.
func (e *Engine) Precheck(ctx context.Context, o *spec.Order) (Precheck, error) {
	var found Precheck
	host := checkingHost(o, func(need callNeed) {
		found.Work = append(found.Work, need.Work...)
		if need.Origin != "" {
			found.Origins = append(found.Origins, need.Origin)
		}
	})
	problems, err := rollout.Validation{All: true, Functions: host}.Problems(o.Arguments(), func(host rollout.Host, arguments map[string]any) error {
		return e.Program(ctx, isolated.Job{Drivers: o.Program(), Arguments: arguments}, host, func(string) {})
	})

	if failure, failed := errors.AsType[*isolated.Failure](err); failed {
		return Precheck{Problems: []rollout.Data{{Reason: spec.ReasonPrefix + failure.Code, Error: failure.Message}}}, nil
	}
	if len(problems) > 0 || err != nil {
		return Precheck{Problems: problems}, err
	}
	return found, nil
}
