// Package shipped loads the state machines that Slipway ships (package statemachine) for the local executor (package asl).
package shipped

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/statemachine"
)

// Names holds the Lambda function names and the state machine ARNs that fill the placeholders in Slipway's state machine definitions.
type Names struct {
	Planner, Provisioner, Publisher, Janitor string
	Run, Settle                              string
	// RolloutFunction and Rollout are the Lambda function and the state machine that run rollouts (staged deploys to several environments).
	// Rollout is "" if rollouts are not supported.
	RolloutFunction, Rollout string
}

// Machines loads the state machines and returns them by ARN. The machines are immutable and may be shared.
func Machines(of Names) (map[string]*asl.Machine, error) {
	substitutions := map[string]string{
		statemachine.PlannerFunction: of.Planner, statemachine.ProvisionerFunction: of.Provisioner,
		statemachine.PublisherFunction: of.Publisher, statemachine.JanitorFunction: of.Janitor,
		statemachine.SettleStateMachine: of.Settle, statemachine.RolloutFunction: of.RolloutFunction, statemachine.RunStateMachine: of.Run,
	}
	out := map[string]*asl.Machine{}
	for arn, definition := range map[string][]byte{of.Run: statemachine.Run, of.Settle: statemachine.Settle, of.Rollout: statemachine.Rollout} {
		if arn == "" {
			continue
		}
		m, err := asl.Load(definition, substitutions)
		if err != nil {
			return nil, fmt.Errorf("loading %s: %w", arn, err)
		}
		out[arn] = m
	}
	return out, nil
}
