package rds

import (
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// The notes of an upgrade of the engine.
const (
	former = "former" // the version that it starts from
	idle   = "idle"   // when the database became idle while still on that version
)

// upgradeTimeout is how long an idle database may keep its old version after RDS has accepted an upgrade.
const upgradeTimeout = 5 * time.Minute

// upgrades reports whether a modification changes the engine version. It removes a version from values that the database already has ("8.0.42"
// matches "8.0"), because RDS would choose a minor version for it and rejects a downgrade. The version is still sent if it cancels a pending
// upgrade. A rollback does not revert a completed upgrade.
func upgrades(c *call, values map[string]any, live string, pending any) bool {
	keepUpgradedGroups(c, values, live)
	switch want := direct.Text(values["EngineVersion"]); {
	case want == "":
	case !c.Undoing && !strings.HasPrefix(live+".", want+"."):
		c.Note(former, live)
		return true
	case direct.Tree(pending)["EngineVersion"] == nil:
		delete(values, "EngineVersion")
	}
	return false
}

// keepUpgradedGroups takes the parameter and option groups out of the rollback of a major upgrade. The database keeps its new version,
// which the former groups do not fit.
func keepUpgradedGroups(c *call, values map[string]any, live string) {
	engine := c.Text("Engine")
	if c.Undoing && c.Has("EngineVersion") && c.Changed("EngineVersion") && major(engine, live) != major(engine, c.Text("EngineVersion")) {
		delete(values, "DBClusterParameterGroupName")
		delete(values, "DBParameterGroupName")
		delete(values, "OptionGroupName")
	}
}

// upgraded returns the level of a database that is idle after a modification. It checks the version, because an upgrade that fails its
// prechecks also leaves the database available.
// https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_UpgradeDBInstance.PostgreSQL.MajorVersion.Process.html
func upgraded(c *call, live string) (direct.Level, error) {
	switch {
	case c.Noted(former) == "" || c.Noted(former) != live:
		return direct.Settled, nil
	case c.Since(idle) < upgradeTimeout:
		return direct.Usable, nil
	}
	return direct.NotYet, direct.Broken("the database still has version " + live + ": its events in RDS show why it was not upgraded")
}

// major is the major version of a cluster's engine: "16" of PostgreSQL, "8.0" of MySQL.
func major(engine, version string) string {
	first, rest, _ := strings.Cut(version, ".")
	if strings.Contains(engine, "postgres") {
		return first
	}
	second, _, _ := strings.Cut(rest, ".")
	return first + "." + second
}
