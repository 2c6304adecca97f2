// Package userfile has the rules that Slipway's own JSON and YAML files share, on top of the syntax that package input reads. Templates
// follow CloudFormation's rules instead.
package userfile

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/input"
)

// DuplicateKey returns an *input.Error for the first key that an object of a JSON file has twice. It returns nil for a file that is not valid
// JSON, because its reader reports that.
func DuplicateKey(body []byte) error {
	return duplicate(body, func(key string) string { return key })
}

// DuplicateField is DuplicateKey for a file whose keys are read without regard to case.
func DuplicateField(body []byte) error { return duplicate(body, strings.ToLower) }

func duplicate(body []byte, canonical func(string) string) error {
	root, err := input.Parse(body)
	if err != nil {
		return nil //nolint:nilerr // The file's reader reports it.
	}
	for value := range root.All() {
		object, ok := value.Value.(*hujson.Object)
		if !ok {
			continue
		}
		seen := make(map[string]bool, len(object.Members))
		for _, member := range object.Members {
			literal, _ := member.Name.Value.(hujson.Literal)
			key := literal.String()
			if seen[canonical(key)] && !strings.HasPrefix(key, "//") { // Keys that start with two slashes are used as comments.
				before := string(root.Pack()[:member.Name.StartOffset])
				line := before[strings.LastIndexByte(before, '\n')+1:]
				return &input.Error{
					Line: 1 + strings.Count(before, "\n"), Column: 1 + len([]rune(line)), Reason: fmt.Sprintf("the key %q occurs twice in one object", key),
				}
			}
			seen[canonical(key)] = true
		}
	}
	return nil
}

// mostDays keeps a number of days within what a time.Duration holds.
const mostDays = 36500

// Days returns the duration of n days, limited to a hundred years in both directions.
func Days(n int64) time.Duration {
	return time.Duration(max(-mostDays, min(n, mostDays))) * 24 * time.Hour
}

var errNotADuration = errors.New("must be a duration such as 30d, 12h or 10m")

// ParseDuration reads Go's syntax with days added, such as 30d, 1d12h or 10m. It returns 0 on error.
func ParseDuration(text string) (time.Duration, error) {
	number, rest, hasDays := strings.Cut(text, "d")
	if !hasDays {
		number = "0"
		rest = text
	} else if rest == "" {
		rest = "0"
	}
	n, notDays := strconv.ParseInt(number, 10, 64)
	more, notTime := time.ParseDuration(rest)
	if notDays != nil || notTime != nil || hasDays && (more < 0 || more > Days(mostDays)) {
		return 0, errNotADuration
	}
	if strings.HasPrefix(number, "-") {
		more = -more
	}
	return Days(n) + more, nil
}
