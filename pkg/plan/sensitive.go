package plan

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// WithoutSecrets returns some plans without the secrets that their apps spell out. The planner stores no such value, but release 0.12.0
// and earlier ones did.
func WithoutSecrets(list []StackView) []StackView { return masked(list, resourcetype.SecretText) }

// WithoutFreeText also masks variables, user data and the values of SSM parameters. It is for a plan that nobody reviews.
func WithoutFreeText(list []StackView) []StackView { return masked(list, resourcetype.FreeText) }

func masked(list []StackView, from resourcetype.Sensitivity) []StackView {
	list = slices.Clone(list)
	for i := range list {
		changes := slices.Clone(list[i].Changes)
		for j, c := range changes {
			changes[j] = c.Masked(from)
		}
		list[i].Changes = changes
	}
	return list
}
