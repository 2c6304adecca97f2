package diff

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// Loss is data, or a safeguard of data, that an update in place gives up.
type Loss struct {
	// Property is the top-level property whose change causes the loss.
	Property string
	// Summary says what the update does: "lowers RetentionInDays from 30 to 7".
	Summary string
}

// safeguard is a setting whose change can be a Loss.
type safeguard struct {
	// path is dotted. "*" stands for every item of a list.
	path string
	// unset is the value that the setting has if the template leaves it out.
	unset string
	// judge returns the summary of the loss, or "" if there is none. It gets one value for each changed item of a list.
	judge func(name string, was, is []string) string
}

// notKnown stands for a value that only the deploy determines. It is treated as the worse case.
const notKnown = "\x00"

const forever = "unlimited"

func retention(path, unset string) safeguard {
	return safeguard{path, unset, func(name string, was, is []string) string {
		for i := range was {
			before, wasErr := strconv.ParseFloat(strings.Replace(was[i], forever, "+Inf", 1), 64)
			now, isErr := strconv.ParseFloat(strings.Replace(is[i], forever, "+Inf", 1), 64)
			switch {
			case is[i] == forever, wasErr == nil && before == 0:
			case wasErr != nil || isErr != nil:
				return "may lower " + name
			case now < before:
				return "lowers " + name + " from " + was[i] + " to " + is[i]
			}
		}
		return ""
	}}
}

// protection is a setting that protects while it has one of the values on.
func protection(path, unset string, on ...string) safeguard {
	return safeguard{path, unset, func(name string, was, is []string) string {
		for i := range was {
			switch {
			case !slices.Contains(on, was[i]) || slices.Contains(on, is[i]):
			case is[i] == notKnown:
				return "may turn off " + name
			default:
				return "turns off " + name
			}
		}
		return ""
	}}
}

// part is a setting whose values name parts of the resource that hold data.
func part(path, what string) safeguard {
	return safeguard{path, "", func(_ string, was, is []string) string {
		gone := slices.DeleteFunc(slices.Clone(was), func(name string) bool { return name == "" || slices.Contains(is, name) })
		switch {
		case len(gone) == 0:
			return ""
		case slices.Contains(is, notKnown) || slices.Contains(gone, notKnown):
			return "may delete a " + what
		}
		return "deletes the " + what + " " + strings.Join(gone, ", ")
	}}
}

func tableSafeguards(regional string) []safeguard {
	const recovery = "PointInTimeRecoverySpecification."
	return []safeguard{
		part("GlobalSecondaryIndexes.*.IndexName", "global secondary index"),
		part("StreamSpecification.StreamViewType", "stream of type"),
		protection(regional+"DeletionProtectionEnabled", "false", "true"),
		protection(regional+recovery+"PointInTimeRecoveryEnabled", "false", "true"),
		retention(regional+recovery+"RecoveryPeriodInDays", "35"),
	}
}

func databaseSafeguards(more ...safeguard) []safeguard {
	return append(more,
		retention("BackupRetentionPeriod", "1"), retention("PerformanceInsightsRetentionPeriod", "7"), protection("DeletionProtection", "false", "true"))
}

var safeguards = map[string][]safeguard{
	"AWS::AutoScaling::AutoScalingGroup": {protection("DeletionProtection", "none", "prevent-force-deletion", "prevent-all-deletion")},
	"AWS::Cognito::UserPool":             {protection("DeletionProtection", "INACTIVE", "ACTIVE")},
	"AWS::DocDB::DBCluster":              {retention("BackupRetentionPeriod", "1"), protection("DeletionProtection", "false", "true")},
	"AWS::DynamoDB::GlobalTable":         append(tableSafeguards("Replicas.*."), part("Replicas.*.Region", "replica in")),
	"AWS::DynamoDB::Table":               tableSafeguards(""),
	"AWS::EC2::Instance":                 {protection("DisableApiTermination", "false", "true")},
	"AWS::EFS::FileSystem":               {protection("BackupPolicy.Status", "DISABLED", "ENABLED")},
	"AWS::ElastiCache::CacheCluster":     {retention("SnapshotRetentionLimit", "0")},
	"AWS::ElastiCache::ReplicationGroup": {retention("SnapshotRetentionLimit", "0")},
	"AWS::FSx::FileSystem":               {retention("LustreConfiguration.AutomaticBackupRetentionDays", "0")},
	"AWS::Kinesis::Stream":               {retention("RetentionPeriodHours", "24")},
	"AWS::KMS::Key":                      {protection("Enabled", "true", "true"), protection("EnableKeyRotation", "false", "true")},
	"AWS::Logs::LogGroup":                {retention("RetentionInDays", forever), protection("DeletionProtectionEnabled", "false", "true")},
	"AWS::RDS::DBCluster":                databaseSafeguards(retention("BacktrackWindow", "0")),
	"AWS::RDS::DBInstance":               databaseSafeguards(),
	"AWS::S3::Bucket":                    {protection("VersioningConfiguration.Status", "Suspended", "Enabled")},
	"AWS::SecretsManager::Secret":        {part("ReplicaRegions.*.Region", "replica in")},
	"AWS::SNS::Topic":                    {retention("ArchivePolicy.MessageRetentionPeriod", "0")},
	"AWS::SQS::Queue":                    {retention("MessageRetentionPeriod", "345600")},
}

// Losses lists what an update in place gives up: it deletes a part that holds data, lowers a retention, or turns off backups or a protection.
func (c Change) Losses() []Loss {
	if c.Action != ActionUpdate {
		return nil
	}
	var losses []Loss
	for _, s := range safeguards[c.Type] {
		pattern := strings.Split(s.path, ".")
		var was, is []string
		for _, pc := range c.Changes {
			rest, matches := below(pattern, strings.Split(pc.Path, "."))
			if !matches || pc.Path == pattern[0] && pc.New == nil && !pc.Unknown && provider.KeptWhenRemoved(c.Type, pc.Path, pc.Old) {
				continue
			}
			before, now := valuesAt(pc.Old, rest), valuesAt(pc.New, rest)
			for i := range max(len(before), len(now), 1) {
				was, is = append(was, cmp.Or(nth(before, i), s.unset)), append(is, cmp.Or(nth(now, i), s.unset))
				if pc.Unknown && nth(now, i) == "" {
					is[len(is)-1] = notKnown
				}
			}
		}
		if summary := s.judge(strings.ReplaceAll(s.path, ".*", ""), was, is); summary != "" {
			losses = append(losses, Loss{Property: pattern[0], Summary: summary})
		}
	}
	return losses
}

// below returns the rest of a pattern that begins with a path.
func below(pattern, path []string) (rest []string, ok bool) {
	if len(path) > len(pattern) {
		return nil, false
	}
	for i, element := range path {
		if pattern[i] != element && pattern[i] != "*" {
			return nil, false
		}
	}
	return pattern[len(path):], true
}

// valuesAt returns the scalars at a path of a value, and "" for each place that has none.
func valuesAt(v any, path []string) []string {
	if len(path) == 0 {
		s, _ := text(v)
		return []string{s}
	}
	if object, ok := v.(map[string]any); ok {
		return valuesAt(object[path[0]], path[1:])
	}
	var values []string
	items, _ := v.([]any)
	for _, item := range items {
		values = append(values, valuesAt(item, path[1:])...)
	}
	return values
}

func nth(values []string, i int) string {
	if i < len(values) {
		return values[i]
	}
	return ""
}
