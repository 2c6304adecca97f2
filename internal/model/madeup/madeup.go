// Package madeup recognizes the placeholder values that the sandbox (Slipway's simulated AWS) invents. The sandbox, and plans that target
// it, use the package to avoid rejecting those values as invalid.
package madeup

import (
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

var (
	attributeForm  = lazy.Regexp(`^[a-z0-9_-]+-[0-9a-f]{16}$`)
	identifierForm = lazy.Regexp(`^([a-z0-9]+)-(?:[a-z0-9]{12}|[0-9a-f]{17})$`)
	typeWords      = sync.OnceValue(func() map[string]bool {
		words := map[string]bool{}
		for _, name := range schema.Names() {
			words[strings.ToLower(name[strings.LastIndex(name, ":")+1:])] = true
		}
		// Real IDs begin with "subnet-" and "vpc-" too. Remove these two words, so that such IDs are not mistaken for placeholders.
		delete(words, "subnet")
		delete(words, "vpc")
		return words
	})
)

// Is reports whether a value looks like a placeholder from the sandbox. The sandbox invents these for the attributes of
// custom resources, and for identifiers whose real format it does not know. If a placeholder fails a schema's pattern,
// the real value on AWS may still be valid.
func Is(value any) bool {
	text, _ := value.(string)
	identifier := identifierForm().FindStringSubmatch(text)
	return attributeForm().MatchString(text) || identifier != nil && typeWords()[identifier[1]]
}
