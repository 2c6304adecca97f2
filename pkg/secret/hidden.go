package secret

import (
	"fmt"
	"io"
)

// Hidden wraps a secret from the time it is resolved until it is sealed. Printing or encoding it gives the mask. Only Reveal returns
// the plain text.
type Hidden struct{ value any }

// Hide wraps each leaf of v for which hold returns true in a Hidden.
func Hide(v any, hold func(leaf any) bool) any {
	return Leaves(v, func(leaf any) any {
		if hold(leaf) {
			return Hidden{leaf}
		}
		return leaf
	})
}

// Reveal returns the plain text of the secret.
func (h Hidden) Reveal() any { return h.value }

// Format implements fmt.Formatter, for every verb.
func (Hidden) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Mask) }

// MarshalText implements encoding.TextMarshaler, and with it the JSON form.
func (Hidden) MarshalText() ([]byte, error) { return []byte(Mask), nil }
