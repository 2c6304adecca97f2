package drift

import (
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Declared returns the properties in the state as they are compared. See WithRecordedValues.
func (s Subject) Declared() map[string]any { return s.WithRecordedValues(s.Properties) }

// WithRecordedValues replaces the references to plain SSM parameters with the values that the resource was last sent, so that a remaining
// reference stands for a secret. A string that also has a secret keeps all its references, as it does in a redacted live value.
func (s Subject) WithRecordedValues(properties map[string]any) map[string]any {
	resolved := s.Resolved()
	if len(resolved) == 0 {
		return properties
	}

	values := map[string]string{}
	for _, at := range resolved {
		if secret.HasReference(at.Value) {
			values[at.Value] = at.Text
		} else {
			values[at.Text] = at.Value
		}
	}
	return restore.WithPins(properties, values)
}
