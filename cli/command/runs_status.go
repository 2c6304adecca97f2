package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// statusFlagWord returns a standing as --status takes it, such as "needs-approval".
func statusFlagWord(s standing.Standing) string {
	return strings.NewReplacer(" ", "-", "_", "-").Replace(strings.ToLower(string(s)))
}

// parseStandings converts the values of --status. It also takes them as a list prints them.
func parseStandings(values []string) (list []standing.Standing, _ error) {
	known := slices.DeleteFunc(standing.All(), func(s standing.Standing) bool { return s == standing.Paused }) // Only a rollout pauses.
	words := collections.Map(known, statusFlagWord)
	for _, value := range values {
		i := slices.Index(words, statusFlagWord(standing.Standing(strings.TrimSpace(value))))
		if i < 0 {
			return nil, usage(fmt.Sprintf("--status can't be %q", value), "Give one or more of "+strings.Join(words, ", ")+".")
		}
		list = append(list, known[i])
	}
	return list, nil
}
