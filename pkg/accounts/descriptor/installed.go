package descriptor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Installed is a deployed stack that is part of a control plane's installation. The zero value means that the stack is not deployed.
type Installed struct {
	Resources  map[string]*state.Resource
	Outputs    map[string]any
	Parameters map[string]string
}

// ReadInstalled reads a stack's state and parameters.
func ReadInstalled(ctx context.Context, states *state.Store, name, region string) (Installed, error) {
	rec, _, err := states.Load(ctx, name, region)
	if state.IsNotFound(err) {
		return Installed{}, nil
	}
	if err != nil {
		return Installed{}, fmt.Errorf("reading the state of stack %s: %w", name, err)
	}
	s := Installed{Resources: rec.Resources, Outputs: rec.Outputs}
	sidecar, _, err := states.LoadSidecar(ctx, name, region)
	if state.IsNotFound(err) {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("reading the parameters of stack %s: %w", name, err)
	}
	digest, err := state.Digest(rec)
	if gen := sidecar.For(digest); gen != nil {
		s.Parameters = gen.Parameters
	} else if sidecar != nil {
		s.Parameters = sidecar.Next.Parameters
	}
	return s, err
}

// Descriptor returns the descriptor that the stack of the named control plane has stored in SSM. ok is false if it has no valid one.
func (s Installed) Descriptor(plane string) (_ Descriptor, ok bool) {
	for _, r := range s.Resources {
		if value, isText := r.Properties["Value"].(string); isText && r.Properties["Name"] == Parameter(plane) {
			d, err := Parse([]byte(value))
			return d, err == nil
		}
	}
	return Descriptor{}, false
}

// Architecture returns the architecture of the installed functions in Lambda's spelling, or "" if there are none.
func (s Installed) Architecture() string {
	for _, id := range slices.Sorted(maps.Keys(s.Resources)) {
		if list, _ := s.Resources[id].Properties["Architectures"].([]any); len(list) > 0 {
			name, _ := list[0].(string)
			return name
		}
	}
	return ""
}

// Tags returns the stack-level tags that the user set when installing the control plane. It reads them from the IAM role with the logical
// ID PlannerRole, which inherits the stack's tags and has none of its own.
func (s Installed) Tags() map[string]string {
	tags := map[string]string{}
	if role := s.Resources["PlannerRole"]; role != nil {
		for _, tag := range jsonvalue.Objects(role.Properties["Tags"]) {
			key, _ := tag["Key"].(string)
			tags[key], _ = tag["Value"].(string)
		}
	}
	return tags
}
