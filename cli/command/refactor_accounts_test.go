package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

func TestARenameIsRecordedWithoutTheCredentialsOfOtherAccounts(t *testing.T) {
	o := newOrganization(t, staging, fakeaws.Account, production)
	o.run(exitDone, "deploy --all --yes --direct --account "+fakeaws.Account)
	o.write("app/web.json", strings.Replace(tracker, `"Tracker"`, `"Trucks"`, 1))

	o.run(exitFailed, "refactor --write --direct web"+production).has("no credentials for account " + production)
	o.run(exitFailed, "refactor --write --direct --account "+production).has("no credentials for account " + production)
	o.run(exitFailed, "refactor --yes --direct").has("no credentials for account ")
	o.run(exitDone, "refactor --write --direct").has("accounts without credentials: ", staging, production, "*.Tracker to *.Trucks")
}
