package resourcetype

import (
	"cmp"
	"strings"
)

// MajorEngineVersion returns the major version of an RDS engine, such as "16" for PostgreSQL 16.3 or "8.0" for MySQL 8.0.42.
func MajorEngineVersion(engine, version string) string {
	parts := strings.Split(version, ".")
	length := 2
	if strings.Contains(engine, "postgres") {
		length = 1
	}
	return strings.Join(parts[:min(length, len(parts))], ".")
}

// UpgradedGroups returns the properties that the rollback of a database's update must keep, if that update has raised the major version.
// The database keeps its new version, and the earlier parameter and option groups are not compatible with that version. The edit is the
// rollback's, and engine and version are the live ones.
func (e Edit) UpgradedGroups(engine, version string) []string {
	earlier := scalarText(e.After["EngineVersion"])
	if earlier == "" || !e.changes("EngineVersion") || MajorEngineVersion(engine, earlier) == MajorEngineVersion(engine, version) {
		return nil
	}
	return []string{"DBClusterParameterGroupName", "DBParameterGroupName", "OptionGroupName"}
}

// irreversibleInDatabase implements HandlerRules.Irreversible. RDS neither shrinks storage nor downgrades an engine. CloudFormation's
// handlers send neither in a rollback (see isRollback in their class Translator).
func irreversibleInDatabase(rollback Edit, live map[string]any) []string {
	version := cmp.Or(scalarText(live["EngineVersion"]), scalarText(rollback.Before["EngineVersion"]))
	engine := cmp.Or(scalarText(live["Engine"]), scalarText(rollback.After["Engine"]))
	return append(rollback.UpgradedGroups(engine, version), "AllocatedStorage", "EngineVersion")
}

// ReplicaSource is the property of an RDS instance that makes it a read replica of another instance.
const ReplicaSource = "SourceDBInstanceIdentifier"

// PromotesReplica reports whether CloudFormation promotes a read replica for an edit (see isDBInstanceReadReplicaPromotion in its handler).
func (e Edit) PromotesReplica() bool {
	source := e.After[ReplicaSource]
	return e.Type == "AWS::RDS::DBInstance" && scalarText(e.Before[ReplicaSource]) != "" && (source == nil || source == "")
}
