package allowchange

import "slices"

// Merge returns the values of a command or a step, given its own and those that it inherits from cdk.json.
//
// As in the CDK CLI, its own values replace the inherited ones. Values with the check "stateful" stand outside that rule: they replace
// nothing, and nothing replaces them. An own list that is empty, and not nil, turns all inherited values off.
func Merge(inherited, own []string) []string {
	if own != nil && len(own) == 0 {
		return nil
	}

	replaces := slices.ContainsFunc(own, func(text string) bool { return !IsStateful(text) })
	kept := slices.DeleteFunc(slices.Clone(inherited), func(text string) bool {
		return slices.Contains(own, text) || (replaces && !IsStateful(text))
	})
	return append(kept, own...)
}

// IsStateful reports whether a value names the check "stateful", which the CDK CLI refuses.
func IsStateful(text string) bool {
	checks, _, _ := cutChecks(text)
	return slices.Contains(checks, Stateful)
}
