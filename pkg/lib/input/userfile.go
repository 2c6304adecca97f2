package input

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tailscale/hujson"
)

// This file implements the rules shared by Slipway's own JSON and YAML files. They apply in addition to the
// syntax rules. Templates follow CloudFormation's rules instead.

// DuplicateKey returns an *Error for the first duplicate object key in a JSON file. It returns nil if the file is not valid JSON,
// because syntax errors are reported when the file is decoded.
func DuplicateKey(body []byte) error {
	return duplicate(body, func(key string) string { return key })
}

// DuplicateField is like DuplicateKey, but compares keys case-insensitively.
func DuplicateField(body []byte) error { return duplicate(body, strings.ToLower) }

func duplicate(body []byte, canonical func(string) string) error {
	root, err := Parse(body)
	if err != nil {
		return nil //nolint:nilerr // The syntax error is reported later, when the file is decoded.
	}
	for value := range root.All() {
		object, ok := value.Value.(*hujson.Object)
		if !ok {
			continue
		}
		seen := make(map[string]bool, len(object.Members))
		for _, member := range object.Members {
			key := keyOf(member.Name)
			// A key that starts with "//" serves as a comment, so it may occur more than once.
			if seen[canonical(key)] && !strings.HasPrefix(key, "//") {
				return errorAt(root, member.Name, fmt.Sprintf("the key %q occurs twice in one object", key))
			}
			seen[canonical(key)] = true
		}
	}
	return nil
}

// keyOf returns the text of an object's key.
func keyOf(name hujson.Value) string {
	literal, _ := name.Value.(hujson.Literal)
	return literal.String()
}

// errorAt returns an *Error with the position of v in root.
func errorAt(root, v hujson.Value, reason string) error {
	before := string(root.Pack()[:v.StartOffset])
	line := before[strings.LastIndexByte(before, '\n')+1:]
	return &Error{Line: 1 + strings.Count(before, "\n"), Column: 1 + len([]rune(line)), Reason: reason}
}

// maxDays caps a number of days so that it does not overflow a time.Duration.
const maxDays = 36500

// Days converts n days to a duration, clamped to plus or minus 100 years.
func Days(n int64) time.Duration {
	return time.Duration(max(-maxDays, min(n, maxDays))) * 24 * time.Hour
}

var errNotADuration = errors.New("must be a duration such as 30d, 12h or 10m")

// ParseDuration is like time.ParseDuration, but also accepts the unit "d" for days. Examples are 30d, 1d12h and 10m. It returns 0 on
// error.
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
	if notDays != nil || notTime != nil || hasDays && (more < 0 || more > Days(maxDays)) {
		return 0, errNotADuration
	}
	if strings.HasPrefix(number, "-") {
		more = -more
	}
	return Days(n) + more, nil
}
