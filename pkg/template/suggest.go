package template

import (
	"strings"

	"github.com/agext/levenshtein"
)

// didYouMean returns "did you mean X?" for the candidate closest to a misspelled name, or "".
func didYouMean(name string, candidates []string) string {
	if best := Closest(name, candidates); best != "" {
		return "did you mean " + best + "?"
	}
	return ""
}

// longestName is the maximum length of a logical ID or mapping key in CloudFormation. Longer names get no suggestion, because the time to
// compare two names is proportional to the product of their lengths.
const longestName = 255

// Closest returns the candidate most similar to name, or "" if none is similar enough.
func Closest(name string, candidates []string) string {
	if len(name) > longestName {
		return ""
	}
	best := ""
	bestDistance := (len(name)+1)/3 + 1
	for _, c := range candidates {
		if strings.EqualFold(c, name) {
			return c
		}
		if d := levenshtein.Distance(name, c, nil); d < bestDistance || (d == bestDistance && best != "" && c < best) {
			best = c
			bestDistance = d
		}
	}
	return best
}
