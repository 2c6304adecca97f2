package state

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Resolved pairs a string such as "{{resolve:ssm:/app/port}}", in a property or an output, with the value that it had when it was deployed.
// It covers only dynamic references to SSM parameters that are not secret.
//
// Two tools share the state file, and they detect changes differently. Slipway compares the reference, as CloudFormation does. cdkd
// compares the value. The file therefore has the value in the properties, and the reference in a separate field. When Slipway reads the
// file, it puts the reference back into Resource.Properties, unless the value in the file has been changed since.
type Resolved struct {
	Path  []string `json:"path"`
	Text  string   `json:"text"`
	Value string   `json:"value"`
}

// SetResolved records the values that the resource's SSM references resolved to when they were sent to AWS. It replaces any earlier
// values.
func (r *Resource) SetResolved(list []Resolved) {
	r.Extensions.Resolved.SetOrClear(list, len(list) > 0)
}

// SetResolved records the resolved values of the outputs, and reports whether they changed.
func (r *Record) SetResolved(list []Resolved) (changed bool) {
	was := resolvedAs(r.Outputs, r.Extensions.Resolved, true)
	r.Extensions.Resolved.SetOrClear(list, len(list) > 0)
	return !reflect.DeepEqual(was, resolvedAs(r.Outputs, r.Extensions.Resolved, true))
}

// Resolved returns the resource's non-secret SSM references with their resolved values; see SetResolved.
func (r *Resource) Resolved() []Resolved { return resolvedIn(r.Extensions.Resolved) }

func resolvedIn(stored Field[[]Resolved]) []Resolved {
	return slices.DeleteFunc(stored.Get(), func(at Resolved) bool { return len(at.Path) == 0 })
}

// ResolvedProperties returns Properties with each reference to a non-secret SSM parameter replaced by the value that was sent to AWS.
func (r *Resource) ResolvedProperties() map[string]any {
	return resolvedAs(r.Properties, r.Extensions.Resolved, true)
}

// ResolvedExports is like Exports, but replaces each {{resolve:ssm:…}} reference with the value that it resolved to. The state file stores
// exports in this form too. cdkd, another tool that shares the state bucket, expects this form in the index of exports.
func (r *Record) ResolvedExports() map[string]any {
	return resolvedAs(r.Exports(), r.Extensions.Resolved, true)
}

// resolvedAs converts properties or outputs between their two forms. If values is true, it replaces each "{{resolve:ssm:…}}" reference with
// its recorded value, as the state file stores it. If values is false, it puts the references back.
func resolvedAs(fields map[string]any, stored Field[[]Resolved], values bool) map[string]any {
	for _, at := range resolvedIn(stored) {
		from := at.Value
		to := at.Text
		if values {
			from, to = to, from
		}
		if current, _ := jsonvalue.At(fields, at.Path); current == from {
			fields = jsonvalue.ReplaceIn(fields, at.Path, to)
		}
	}
	return fields
}
