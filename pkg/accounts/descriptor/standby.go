package descriptor

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// StandbyOutput is the name of an output of the stack that defines the execution role. Its value is a JSON-encoded Standby, which describes
// a second control plane in another region. An upgrade reads the output so that it need not contact that region.
const StandbyOutput = "Standby"

// Standby is a second control plane that an execution role trusts. It is in the same account as the first, but in another region.
type Standby struct {
	Plane       string `json:"plane"`
	Region      string `json:"region"`
	StateBucket string `json:"stateBucket"`
	// Roles has the role ARNs of the standby's Lambda functions. It includes only the functions that assume execution roles.
	Roles []string `json:"roles"`
}

// FindStandby looks up the named control plane in the region of cfg, and returns what an execution role needs to trust it as a standby.
func FindStandby(ctx context.Context, cfg aws.Config, name string) (*Standby, error) {
	d, err := Read(ctx, ssm.NewFromConfig(cfg), name)
	if err != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "control_plane_not_found", Summary: "the standby " + name + " was not found in " + cfg.Region, Detail: err.Error(),
			Next: "Install it first. docs/control-plane/standby.md has the steps.",
		}}
	}
	s := &Standby{Plane: name, Region: cfg.Region, StateBucket: d.StateBucket}
	functions := lambda.NewFromConfig(cfg)
	for _, role := range []layout.Role{layout.Planner, layout.Provisioner, layout.Publisher, layout.Janitor, layout.Rollout} {
		out, err := functions.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: new(name + "-" + string(role))})
		if err != nil {
			return nil, fmt.Errorf("reading the role of the standby's %s function: %w", role, err)
		}
		s.Roles = append(s.Roles, aws.ToString(out.Role))
	}
	return s, nil
}

// Standby returns the standby control plane that is recorded in an execution role's stack, or nil if there is none.
func (s Installed) Standby() (*Standby, error) {
	text, ok := s.Outputs[StandbyOutput].(string)
	if !ok {
		return nil, nil
	}
	var standby Standby
	if err := json.Unmarshal([]byte(text), &standby); err != nil {
		return nil, fmt.Errorf("reading the execution role's standby: %w", err)
	}
	return &standby, nil
}
