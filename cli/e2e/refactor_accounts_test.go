package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

func TestARenameIsRecordedWithoutTheCredentialsOfOtherAccounts(t *testing.T) {
	o := newOrganization(t, staging, fakeaws.Account, production)
	o.run(command.ExitDone, "deploy --all --yes --direct --account "+fakeaws.Account)
	o.write("app/web.json", strings.Replace(tracker, `"Tracker"`, `"Trucks"`, 1))

	o.run(command.ExitFailed, "refactor --write --direct web"+production).Has("no credentials for account " + production)
	o.run(command.ExitFailed, "refactor --write --direct --account "+production).Has("no credentials for account " + production)
	o.run(command.ExitFailed, "refactor --yes --direct").Has("no credentials for account ")
	o.run(command.ExitDone, "refactor --write --direct").Has("accounts without credentials: ", staging, production, "*.Tracker to *.Trucks")
}
