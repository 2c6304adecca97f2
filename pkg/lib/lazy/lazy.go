// Package lazy delays work until its first use, to shorten the cold start of the Lambda functions. For example, compiling all regular
// expressions at startup would take a tenth of the cold start, although an invocation uses only a few of them.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that calls regexp.MustCompile on first use and caches the result.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
