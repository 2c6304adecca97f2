package secret

import (
	"fmt"
	"io"
)

// Hidden wraps a secret from the time it is resolved until it is encrypted. Printing or encoding a Hidden gives "***". Only Reveal returns
// the plain text.
type Hidden struct{ value any }

// Hide returns a copy of the JSON value v in which each scalar for which hold returns true is wrapped in Hidden, so that it prints as
// "***".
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

// MarshalText implements encoding.TextMarshaler. The JSON encoder uses this method too.
func (Hidden) MarshalText() ([]byte, error) { return []byte(Mask), nil }
