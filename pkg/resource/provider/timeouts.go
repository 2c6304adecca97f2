package provider

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

// Timeouts are the user's limits on the time of an operation. Each is "TIME" or "TYPE=TIME", where TYPE is one of TypePatterns.
type Timeouts []string

// The range of a timeout.
const (
	shortestTimeout = time.Second
	longestTimeout  = 24 * time.Hour
)

// For returns the timeout of a type, or 0 if it has none. One with a type overrides one without, and a later one overrides an earlier one.
func (list Timeouts) For(typeName string) time.Duration {
	var general, particular time.Duration
	for _, item := range list {
		switch pattern, limit, err := parseTimeout(item); {
		case err != nil: // Check has refused it.
		case pattern == "":
			general = limit
		case TypePatterns{pattern}.Match(typeName):
			particular = limit
		}
	}
	return cmp.Or(particular, general)
}

// Check returns a diagnostic for the first timeout that is not valid, or that can match no resource.
func (list Timeouts) Check() error {
	for _, item := range list {
		pattern, _, err := parseTimeout(item)
		if err == nil && pattern != "" && !strings.HasPrefix(strings.ToLower(pattern), "custom::") {
			err = TypePatterns{pattern}.Check()
		}

		if err != nil {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "invalid_usage", Summary: fmt.Sprintf("%q is not a valid resource timeout", item), Detail: err.Error(),
				Next: "Write it as TIME or TYPE=TIME, such as 10m or AWS::RDS::DBCluster=2h.",
			}}
		}
	}
	return nil
}

func parseTimeout(item string) (pattern string, limit time.Duration, err error) {
	pattern, text, hasType := strings.Cut(item, "=")
	if !hasType {
		pattern = ""
		text = item
	}

	pattern = strings.TrimSpace(pattern)
	limit, err = input.ParseDuration(strings.TrimSpace(text))
	switch {
	case err != nil:
	case hasType && pattern == "":
		err = errors.New("its type is empty")
	case limit < shortestTimeout || limit > longestTimeout:
		err = errors.New("it must be between 1s and 24h")
	}
	return pattern, limit, err
}

// Limit returns how long a request's operation may take. usual is the provider's own limit, which a rollback gets at least.
func (r Request) Limit(usual time.Duration) time.Duration {
	if r.Undoing {
		return max(r.Timeout, usual)
	}
	return cmp.Or(r.Timeout, usual)
}
