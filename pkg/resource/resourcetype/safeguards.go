package resourcetype

import (
	"slices"
	"strings"
	"sync"
)

// SafeguardsOf returns the settings of a type for which an update can lose data or turn off a protection.
func SafeguardsOf(typeName string) []Safeguard {
	return slices.Concat(Of(typeName).Safeguards, schemaSafeguards()[strings.TrimPrefix(typeName, "AWS::")])
}

// ExpiresObjects reports whether a type has the lifecycle rules of an S3 bucket. Those are compared as rules, and not as single settings.
func ExpiresObjects(typeName string) bool {
	return slices.Contains([]string{"AWS::S3::Bucket", "AWS::S3Express::DirectoryBucket", "AWS::S3Outposts::Bucket"}, typeName)
}

// LiteralSecret is the property in which a template can spell out the whole value of a secret.
const LiteralSecret = "SecretString"

// unknownDefault is Safeguard.Unset for a retention that is required, or whose default depends on other settings. Adding or removing such
// a retention may lower it.
const unknownDefault = ""

// retentions returns a Safeguard for each of some space-separated paths.
func retentions(paths, unset string) (list []Safeguard) {
	for path := range strings.FieldsSeq(paths) {
		list = append(list, retention(path, unset))
	}
	return list
}

// endlessAt describes a retention that never ends if it is unset or has a certain value.
func endlessAt(path, value string) Safeguard {
	return Safeguard{Path: path, Unset: Unlimited, Endless: value}
}

// ranked describes a retention, or its unit, whose values are words. They are space-separated, and begin with the shortest.
func ranked(path, unset, words string) Safeguard {
	return Safeguard{Path: path, Unset: unset, Ranks: strings.Fields(words)}
}

// schemaSafeguards has the settings that a search of the schemas finds beyond those of the entries. A test keeps it complete.
var schemaSafeguards = sync.OnceValue(func() map[string][]Safeguard {
	const (
		backupRule = "BackupPlan.BackupPlanRule.*"
		objectLock = "ObjectLockConfiguration.Rule.DefaultRetention"
		journal    = "MetadataConfiguration.JournalTableConfiguration.RecordExpiration."
		strategies = "CustomMemoryStrategy EpisodicMemoryStrategy SemanticMemoryStrategy SummaryMemoryStrategy UserPreferenceMemoryStrategy"
		mailTerms  = "THREE_MONTHS SIX_MONTHS NINE_MONTHS ONE_YEAR EIGHTEEN_MONTHS TWO_YEARS THIRTY_MONTHS THREE_YEARS FOUR_YEARS FIVE_YEARS " +
			"SIX_YEARS SEVEN_YEARS EIGHT_YEARS NINE_YEARS TEN_YEARS PERMANENT"
	)
	protected := protection("DeletionProtection", "false", "true")
	analytics := []Safeguard{retention("RetentionPeriod.NumberOfDays", Unlimited)}
	return map[string][]Safeguard{
		"APS::Workspace": {retention("WorkspaceConfiguration.RetentionPeriodInDays", "150")},
		"Backup::BackupPlan": {
			endlessAt(backupRule+".Lifecycle.DeleteAfterDays", "-1"),
			endlessAt(backupRule+".CopyActions.*.Lifecycle.DeleteAfterDays", "-1"),
		},
		"Backup::BackupVault": {retention("LockConfiguration.MinRetentionDays", "0")},
		"Bedrock::DataSource": {protection(
			"DataSourceConfiguration.ManagedKnowledgeBaseConnectorConfiguration.DeletionProtectionConfiguration.DeletionProtectionStatus", "DISABLED", "ENABLED",
		)},
		"BedrockAgentCore::Memory": retentions("EventExpiryDuration "+
			under(under("MemoryStrategies.*", strategies), "RecordExpiryDurationDays RecordExpirySpecification.RecordExpiryDurationDays"), Unlimited),
		"Chime::AppInstanceUser": {retention("ExpirationSettings.ExpirationDays", Unlimited)},
		"Chime::Channel": {
			retention("ExpirationSettings.ExpirationDays", Unlimited),
			ranked("ExpirationSettings.ExpirationCriterion", Unlimited, "CREATED_TIMESTAMP LAST_MESSAGE_TIMESTAMP"),
		},
		"CloudFormation::StackSet":     {protection("AutoDeployment.RetainStacksOnAccountRemoval", "false", "true")},
		"CloudHSM::Cluster":            {retention("BackupRetentionPolicy.Value", "90")},
		"CloudTrail::EventDataStore":   {retention("RetentionPeriod", unknownDefault), protection("TerminationProtectionEnabled", "true", "true")},
		"CustomerProfiles::Domain":     {retention("DefaultExpirationDays", unknownDefault)},
		"CustomerProfiles::ObjectType": {retention("ExpirationDays", unknownDefault)},
		"DLM::LifecyclePolicy":         snapshotPolicySafeguards(),
		"DSQL::Cluster":                {protection("DeletionProtectionEnabled", "false", "true")},
		"DocDB::GlobalCluster":         {protected},
		"DocDBElastic::Cluster":        {retention("BackupRetentionPeriod", "1")},
		"EKS::Cluster":                 {protected},
		"ElastiCache::ServerlessCache": {retention("SnapshotRetentionLimit", "0")},
		"Events::Archive":              {endlessAt("RetentionDays", "0")},
		"EventsV2::EventBus":           {retention("StorageConfiguration.RetentionPeriodInDays", unknownDefault)},
		"FSx::FileSystem":              retentions(under("OntapConfiguration OpenZFSConfiguration WindowsConfiguration", "AutomaticBackupRetentionDays"), "30"),
		"FSx::Volume": withUnits(under("OntapConfiguration.SnaplockConfiguration.RetentionPeriod", "DefaultRetention MaximumRetention MinimumRetention"),
			"Value", "Type", "UNSPECIFIED SECONDS MINUTES HOURS DAYS MONTHS YEARS INFINITE"),
		"IoTAnalytics::Channel":   analytics,
		"IoTAnalytics::Dataset":   analytics,
		"IoTAnalytics::Datastore": analytics,
		"KinesisVideo::Stream":    {retention("DataRetentionInHours", "0")},
		"Lightsail::Database":     {protection("BackupRetention", "true", "true")},
		"MemoryDB::Cluster":       {retention("SnapshotRetentionLimit", "0")},
		"Neptune::DBCluster":      {retention("BackupRetentionPeriod", "1"), protected},
		"Neptune::GlobalCluster":  {protected},
		"NeptuneGraph::Graph":     {protection("DeletionProtection", "true", "true")},
		"ODB::AutonomousDatabase": {
			retention("BackupRetentionPeriodInDays", unknownDefault), retention("LongTermBackupSchedule.RetentionPeriodInDays", "0"),
			protection("IsBackupRetentionLocked", "false", "true"),
		},
		"ODB::AutonomousDatabaseBackup":    {retention("RetentionPeriodInDays", unknownDefault)},
		"OpenSearchMemory::Space":          retentions("EventExpiryDays MemoryExpiryDays", unknownDefault),
		"OpenSearchServerless::Collection": {protection("DeletionProtection", "DISABLED", "ENABLED")},
		"OpsWorksCM::Server":               {retention("BackupRetentionCount", "1")},
		"QLDB::Ledger":                     {protection("DeletionProtection", "true", "true")},
		"RDS::DBInstance":                  {retention("AutomaticBackupReplicationRetentionPeriod", unknownDefault)},
		"RDS::GlobalCluster":               {protected},
		"Rbin::Rule":                       {retention("RetentionPeriod.RetentionPeriodValue", unknownDefault)},
		"Redshift::Cluster": {
			retention("AutomatedSnapshotRetentionPeriod", "1"), endlessAt("ManualSnapshotRetentionPeriod", "-1"),
			{Path: "SnapshotCopyRetentionPeriod", Unset: "7", Endless: "-1"},
		},
		"Redshift::Snapshot": {endlessAt("ManualSnapshotRetentionPeriod", "-1")},
		"RedshiftServerless::Namespace": {
			endlessAt("FinalSnapshotRetentionPeriod", "-1"), endlessAt("SnapshotCopyConfigurations.*.SnapshotRetentionPeriod", "-1"),
		},
		"RedshiftServerless::Snapshot": {endlessAt("RetentionPeriod", "-1")},
		"S3::Bucket": append(retentions(under(objectLock, "Days Years DefaultEventHold.Days DefaultEventHold.Years"), "0"),
			protection(objectLock+".Mode", "", "COMPLIANCE"), retention(journal+"Days", Unlimited)),
		"SES::MailManagerArchive":      {ranked("Retention.RetentionPeriod", "SIX_MONTHS", mailTerms)},
		"SSMIncidents::ReplicationSet": {protection("DeletionProtected", "false", "true")},
		"SecurityLake::DataLake":       {retention("LifecycleConfiguration.Expiration.Days", Unlimited)},
		"Timestream::Table": {
			retention("RetentionProperties.MagneticStoreRetentionPeriodInDays", "73000"),
			retention("RetentionProperties.MemoryStoreRetentionPeriodInHours", "6"),
		},
		"VerifiedPermissions::PolicyStore": {protection("DeletionProtection.Mode", "DISABLED", "ENABLED")},
	}
})

func snapshotPolicySafeguards() []Safeguard {
	counted := under("PolicyDetails.Schedules.*", "RetainRule ArchiveRule.RetainRule.RetentionArchiveTier")
	copied := under("PolicyDetails", "Schedules.*.CrossRegionCopyRules.*.RetainRule Actions.*.CrossRegionCopy.*.RetainRule")
	return slices.Concat(
		retentions("RetainInterval PolicyDetails.RetainInterval", "7"),
		retentions(under(counted, "Count"), "0"),
		withUnits(counted+" "+copied, "Interval", "IntervalUnit", "DAYS WEEKS MONTHS YEARS"),
	)
}

// withUnits describes objects that have a retention as a number and a unit. Lowering either counts, even if the other one is raised.
func withUnits(objects, number, unit, units string) (list []Safeguard) {
	for object := range strings.FieldsSeq(objects) {
		list = append(list, retention(object+"."+number, "0"), ranked(object+"."+unit, "0", units))
	}
	return list
}
