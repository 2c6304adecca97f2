package schema

import (
	"regexp"
	"sync"
)

// patternCache compiles each pattern once, because compiling takes a thousand times as long as matching. It is safe for concurrent use.
// Its size is limited by the number of patterns in the index.
type patternCache struct {
	bySource sync.Map // bySource maps the text of a regular expression to its *regexp.Regexp.
}

// compiled returns the compiled pattern, or nil if RE2 does not support it. The tool that generates the embedded index omits such patterns.
func (c *patternCache) compiled(source string) *regexp.Regexp {
	if pattern, known := c.bySource.Load(source); known {
		return pattern.(*regexp.Regexp)
	}
	pattern, err := regexp.Compile(source)
	if err != nil {
		pattern = nil
	}
	kept, _ := c.bySource.LoadOrStore(source, pattern)
	return kept.(*regexp.Regexp)
}
