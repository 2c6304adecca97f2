// Package madeup creates and recognizes the values that the sandbox makes up because it does not know the real ones: the response of a
// custom resource, an attribute of unknown format, or a value that the account lacks.
//
// Each such value contains a mark, which is the word "madeup" and at least six letters or digits. The mark travels with the value through
// Fn::Join, parameters, outputs and state, so nothing else has to track it.
//
// One rule applies, and only in the sandbox: a function that fails on a made-up value yields another one, and a check that fails on one
// passes. The real value might have worked. On AWS, the mark is ordinary text.
package madeup

import (
	"crypto/sha256"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Word begins a mark. At least six lowercase letters or digits must follow it.
const Word = "madeup"

// Flag is the command-line flag that lets the sandbox make up the values that its account lacks.
const Flag = "--sandbox-make-up-missing"

const missingPrefix = "missing-"

// Some services change the case of a name.
var mark = lazy.Regexp(`(?i)` + Word + `[0-9a-z]{6}`)

// Is reports whether a value is a string that contains a made-up value.
func Is(value any) bool {
	text, ok := value.(string)
	return ok && mark().MatchString(text)
}

// In reports whether any string in a JSON value contains a made-up value.
func In(value any) bool { return jsonvalue.Any(value, Is) }

// From returns a made-up value that depends only on its arguments, so that a second deploy finds no change.
func From(basis ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", basis))
	return fmt.Sprintf("%s%x", Word, sum[:5])
}

// Missing returns the made-up value of a named SSM parameter, secret, export or output that an account lacks.
func Missing(account, region, name string) string { return missingPrefix + From(account, region, name) }

// HasMissing reports whether a value contains a result of Missing.
func HasMissing(value any) bool { return jsonvalue.Contains(value, missingPrefix+Word) }

// Source is implemented by the sandbox's source of secrets, and by no other.
type Source interface{ MakesUpValues() }
