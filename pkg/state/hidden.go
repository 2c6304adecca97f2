package state

import "strings"

// HidesSecret reports whether a text from the state has "***" or a dynamic reference in place of a secret. Such a text is not the value
// that was deployed.
func HidesSecret(text string) bool {
	return strings.Contains(text, masked) || strings.Contains(text, "{{resolve:")
}
