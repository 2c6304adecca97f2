package intrinsic

import "github.com/slipway-cdk/slipway/pkg/template"

// HasUnknown returns the references that keep a value from being fully known, such as "Role.Arn", sorted and without duplicates. It returns
// nil if the value is fully known.
func HasUnknown(v any) []string {
	var refs []string
	gather(v, &refs)
	if refs == nil {
		return nil
	}
	return unknown(refs).Refs
}

// IsIntrinsic reports whether a value is an intrinsic function: an object whose only key is Ref or starts
// with "Fn::".
func IsIntrinsic(v any) bool {
	_, _, ok := template.Intrinsic(v)
	return ok
}
