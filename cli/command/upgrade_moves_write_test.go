package command

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// writeSettings writes a cloud assembly whose stack has two resources in a construct.
func (u *upgrade) writeSettings(dir, construct string) {
	var resources []string
	for _, name := range []string{"Jobs", "Mail"} {
		id := uniqueid.Of([]string{construct, name, "Resource"})
		resources = append(resources, fmt.Sprintf(`%q: {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "settings-%s"},
			"Metadata": {"aws:cdk:path": "settings/%s/%[2]s/Resource"}}`, id, name, construct))
	}
	u.check(os.MkdirAll(dir, 0o700))
	u.check(os.WriteFile(filepath.Join(dir, "settings.json"), []byte(`{"Resources": {`+strings.Join(resources, ",")+`}}`), 0o600))
	u.check(os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(testfiles.Manifest(testfiles.Stack{ID: "settings"})), 0o600))
}

func TestRefactorWritesAnEntryForEachResourceForTheControlPlaneOfRelease060(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		if u.release != "0.6.0" {
			return
		}
		u.openRunsFinish() // One of them holds a lock that a move needs.
		u.writeSettings("before", "Old")
		u.writeSettings("after", "New")
		u.change("deploy --app before", runlog.Counts{Created: 2})
		u.run("refactor --write --app after")
		body, err := os.ReadFile(moves.FileName)
		u.check(err)
		entries, err := moves.Parse(body)
		u.check(err)
		want := []moves.Entry{{From: "settings/Old/Jobs", To: "settings/New/Jobs"}, {From: "settings/Old/Mail", To: "settings/New/Mail"}}
		if !slices.Equal(entries, want) || moves.NewerPart(body, entries) != "" {
			u.Fatalf("the file has %s, want %v and no version", body, want)
		}
		u.check(os.WriteFile(filepath.Join("after", moves.FileName), body, 0o600))
		u.change("deploy --app after", runlog.Counts{Moved: 2})
	})
}
