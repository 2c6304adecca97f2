//go:build outsidedata

package releases_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
)

func TestTheStatesOfCdkdKeepTheirValuesAndDigests(t *testing.T) {
	files := storedFiles{}
	files.addFolder(t, "cdkd", outsidedata.CdkdSamples(t))

	golden.Check(t, goldenDigests+"cdkd.txt", files.rewrite(t))
}
