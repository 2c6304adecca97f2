package rds

import (
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// An engine upgrade saves its progress between polls under these keys, with Call.Note.
const (
	previousVersion = "former" // This key holds the engine version before the upgrade.
	idle            = "idle"   // This key records when the database became idle while still on the old version.
)

// upgradeTimeout is how long an idle database may keep its old version after RDS has accepted an upgrade.
const upgradeTimeout = 5 * time.Minute

// upgrades reports whether a modify call, whose input is values, upgrades the engine version. It removes EngineVersion from values in two
// situations, unless sending it would cancel a pending upgrade:
//   - The database already has the requested version. For example, "8.0.42" satisfies "8.0". RDS would otherwise pick a minor version
//     itself, and reject the request if that meant a downgrade.
//   - The operation is a rollback, which does not revert a completed upgrade.
func upgrades(c *call, values map[string]any, live string, pending any) bool {
	keepUpgradedGroups(c, values, live)
	switch want := sdk.Text(values["EngineVersion"]); {
	case want == "":
	case !c.Undoing && !strings.HasPrefix(live+".", want+"."):
		c.Note(previousVersion, live)
		return true
	case sdk.Tree(pending)["EngineVersion"] == nil:
		delete(values, "EngineVersion")
		c.Irreversible("EngineVersion")
	}
	return false
}

// keepUpgradedGroups leaves the parameter and option groups unchanged when a major upgrade is rolled back.
func keepUpgradedGroups(c *call, values map[string]any, live string) {
	if !c.Undoing {
		return
	}

	rollback := resourcetype.Edit{Type: c.Type, Before: c.Previous, After: c.Properties}
	for _, name := range rollback.UpgradedGroups(c.Text("Engine"), live) {
		c.Irreversible(name)
		delete(values, name)
	}
}

// upgraded checks whether an engine upgrade has succeeded, once the database is available again. It compares the engine version, because a
// database also becomes available again after an upgrade fails its prechecks.
// https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_UpgradeDBInstance.PostgreSQL.MajorVersion.Process.html
func upgraded(c *call, live string) (sdk.Level, error) {
	switch {
	case c.Noted(previousVersion) == "" || c.Noted(previousVersion) != live:
		return sdk.Settled, nil
	case c.Since(idle) < upgradeTimeout:
		return sdk.Usable, nil
	}
	return sdk.NotYet, sdk.Broken("the database still has version " + live + ": its events in RDS show why it was not upgraded")
}
