package command

import (
	"strings"
	"testing"

	built "github.com/slipway-cdk/slipway/pkg/lib/version"
)

func TestTheVersionHasANumberAndACommit(t *testing.T) {
	for commit, b := range map[string]built.Build{
		"f579eef":              {Commit: "f579eef01234"},
		"f579eef with changes": {Commit: "f579eef01234", Modified: true},
		"not recorded":         {},
	} {
		if got, want := versionLine(b), "slipway "+built.Number+" (commit "+commit+", go1"; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q…", got, want)
		}
	}
}
