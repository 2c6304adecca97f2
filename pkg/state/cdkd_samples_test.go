//go:build outsidedata

package state

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
)

func TestTheFilesOfCdkdAreReadAndWrittenWithoutLoss(t *testing.T) {
	checkSamples(t, outsidedata.CdkdSamples(t))
}
