package rds

import (
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// The notes of an upgrade of the engine.
const (
	former = "former" // the version that it starts from
	idle   = "idle"   // since when the database is available with that version, and nothing pending
)

// upgradePatience is how long an upgrade may leave no trace.
const upgradePatience = 5 * time.Minute

// upgrades reports whether a modification takes a database to another version. One that it has already, as "8.0.42" is "8.0", is taken out
// of the values: the service would choose a minor version for it, and refuses a lower one. It stays where it calls a pending upgrade off.
// A rollback leaves an upgrade that has been made.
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

// upgraded is the level of a database that is at rest after a modification. An upgrade that fails its prechecks ends so too, with the
// former version.
// https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_UpgradeDBInstance.PostgreSQL.MajorVersion.Process.html
func upgraded(c *call, live string) (direct.Level, error) {
	switch {
	case c.Noted(former) == "" || c.Noted(former) != live:
		return direct.Settled, nil
	case c.Since(idle) < upgradePatience:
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
