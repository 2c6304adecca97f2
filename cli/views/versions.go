package views

import (
	"cmp"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// StateVersions prints the versions of a stack's state.
func (s *Streams) StateVersions(r tasks.VersionsReport) {
	var rows [][]string
	for _, v := range r.Versions {
		resources := "-"
		if v.Status == tasks.VersionCurrent || v.Status == tasks.VersionEarlier {
			resources = strconv.Itoa(v.Resources)
		}
		rows = append(rows, []string{v.Version, v.Written.UTC().Format(time.RFC3339), v.Status, resources, cmp.Or(v.RunID, "-")})
	}
	s.table([]string{"version", "written", "status", "resources", "run"}, rows)
	if r.Older > 0 {
		s.Notice("The bucket has %s. Raise --limit to list more.", texts.Plural(r.Older, "older version"))
	}
}
