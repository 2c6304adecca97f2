package flowcheck

import (
	"slices"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// synonyms maps each key of a rollout's environment settings to the names that other tools use for it, such as "rolearn" for "role". The
// names are in lower case and have no separators.
var synonyms = map[string][]string{
	"account":    {"accountid", "accountnumber", "awsaccount", "awsaccountid"},
	"region":     {"awsregion", "regionname"},
	"role":       {"rolearn", "assumerole", "assumerolearn", "iamrole", "roletoassume"},
	"parameters": {"param", "params", "parameteroverrides", "parametervalues"},
	"stack":      {"stackname"},
}

// notMisspellings lists words that are not treated as misspellings, although each is one edit away from a key that Slipway knows. For
// example, "slack" is more likely to be a custom step's setting than a typo for "stack".
var notMisspellings = []string{"rule", "slack"}

var separators = strings.NewReplacer("_", "", "-", "", " ", "")

// nearMiss returns the known key that the given key is almost certainly a misspelling of, or "". The match is strict, because custom steps
// may define keys of their own, and a false match would reject such a key.
func nearMiss(key string, known ...string) string {
	key = separators.Replace(strings.ToLower(key))
	if slices.Contains(notMisspellings, key) {
		return ""
	}
	for _, candidate := range known {
		plain := separators.Replace(candidate)
		edits := max(1, len(plain)/5)
		similar := len(key) <= len(plain)+edits && levenshtein.Distance(key, plain, nil) <= edits
		if similar || transposed(key, plain) || slices.Contains(synonyms[candidate], key) {
			return candidate
		}
	}
	return ""
}

// Misspelling returns a known name if the given name is almost certainly a misspelling of it, and "" otherwise.
func Misspelling(name string, known []string) string {
	if i := slices.IndexFunc(known, func(candidate string) bool { return nearMiss(name, strings.ToLower(candidate)) != "" }); i >= 0 {
		return known[i]
	}
	return ""
}

// transposed reports whether a is b with two adjacent letters swapped.
func transposed(a, b string) bool {
	for i := 1; i < len(b); i++ {
		if a == b[:i-1]+b[i:i+1]+b[i-1:i]+b[i+1:] {
			return true
		}
	}
	return false
}

// closest returns the candidate to suggest as a correction for an invalid name. It returns "" if there is no suggestion.
func closest(name string, candidates []string) string {
	if meant := nearMiss(name, candidates...); meant != "" {
		return meant
	}
	return template.Closest(name, candidates)
}

func didYouMean(meant string) string {
	if meant == "" {
		return ""
	}
	return ": did you mean " + meant + "?"
}

// unknownKey returns the error message for an unknown key. subject describes the object that contains the key.
func unknownKey(subject, key string, known []string) string {
	message := subject + " has the unknown key " + key
	if meant := closest(key, known); meant != "" {
		return message + didYouMean(meant)
	}
	if nearMiss(key, "parameters") != "" {
		return message + ": parameter values belong in the file of --environments, under the environment's key parameters"
	}
	return message + ": it may have only " + series(known, "and")
}

// series joins words as in "a, b and c".
func series(words []string, conjunction string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " " + conjunction + " " + words[last]
}
