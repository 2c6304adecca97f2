package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
)

// localRegion is the sandbox's default region.
const localRegion = "us-east-1"

func TestMain(m *testing.M) {
	clitest.ActAs(clitest.ProcessVariable, command.Main)
	clitest.RunTests(m)
}
