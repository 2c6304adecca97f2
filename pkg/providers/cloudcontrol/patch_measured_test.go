package cloudcontrol

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The rules in package resourcetype have the sources of these updates and of their live models.
func TestAHandlerGetsWhatItWasMeasuredToAccept(t *testing.T) {
	const (
		monthly  = `"RotationRules":{"ScheduleExpression":"rate(30 days)"}`
		asRead   = `{"RotationRules":{"AutomaticallyAfterDays":30,"ScheduleExpression":"rate(30 days)"}}`
		policies = `"ReplaceComputeEnvironment":false,"UpdatePolicy":{"TerminateJobsOnUpdate":true}`
		tunnels  = `"VpnTunnelOptionsSpecifications":[{"PreSharedKey":"key_of_tunnel","TunnelInsideCidr":"169.254.10.0/30"}]`
		tags     = `"Tags":[{"Key":"a","Value":"b"}]`
	)
	scaling := func(fields string) string { return `{"ServerlessV2ScalingConfiguration":{` + fields + `}}` }
	compute := func(kind, cpus string) string {
		return `"ComputeResources":{"Type":"` + kind + `","MaxvCpus":` + cpus + `,"Subnets":["subnet-1"]}`
	}

	for _, c := range []struct{ name, typeName, previous, desired, live, want string }{
		{
			"a rotation gets another schedule without the days that AWS has computed", "SecretsManager::RotationSchedule",
			`{` + monthly + `}`, `{"RotationRules":{"ScheduleExpression":"rate(60 days)"}}`, asRead,
			`{"RotationRules":{"ScheduleExpression":"rate(60 days)"}}`,
		},
		{
			"a rotation gets another function without those days", "SecretsManager::RotationSchedule",
			`{` + monthly + `}`, `{"RotationLambdaARN":"f",` + monthly + `}`, asRead, `{"RotationLambdaARN":"f",` + monthly + `}`,
		},
		{
			"a rotation is reverted to a baseline that has those days", "SecretsManager::RotationSchedule",
			`{"RotationRules":{"AutomaticallyAfterDays":7,"ScheduleExpression":"rate(7 days)"}}`, asRead,
			`{"RotationRules":{"AutomaticallyAfterDays":7,"ScheduleExpression":"rate(7 days)"}}`, `{` + monthly + `}`,
		},
		{
			"a rotation changes from an expression to days", "SecretsManager::RotationSchedule",
			`{` + monthly + `}`, `{"RotationRules":{"AutomaticallyAfterDays":30}}`, asRead, `{"RotationRules":{"AutomaticallyAfterDays":30}}`,
		},
		{
			"a Fargate environment is resized without its update policy", "Batch::ComputeEnvironment",
			`{` + compute("FARGATE", "4") + `,` + policies + `}`, `{` + compute("FARGATE", "8") + `,` + policies + `}`,
			`{` + compute("FARGATE", "4") + `}`, `{` + compute("FARGATE", "8") + `}`,
		},
		{
			"an EC2 environment is resized with its update policy", "Batch::ComputeEnvironment",
			`{` + compute("EC2", "4") + `,` + policies + `}`, `{` + compute("EC2", "8") + `,` + policies + `}`,
			`{` + compute("EC2", "4") + `}`, `{` + compute("EC2", "8") + `,` + policies + `}`,
		},
		{
			"a key value store is not imported again", "CloudFront::KeyValueStore",
			`{"ImportSource":{"SourceType":"S3","SourceArn":"a"}}`, `{"Comment":"c","ImportSource":{"SourceType":"S3","SourceArn":"a"}}`,
			`{}`, `{"Comment":"c"}`,
		},
		{"a user of Connect is tagged without a password", "Connect::User", `{"Password":"p"}`, `{"Password":"p",` + tags + `}`, `{}`, `{` + tags + `}`},
		{
			"a VPN is tagged without the keys of its tunnels", "EC2::VPNConnection", `{` + tunnels + `}`, `{` + tunnels + `,` + tags + `}`,
			`{"VpnTunnelOptionsSpecifications":[{"TunnelInsideCidr":"169.254.10.0/30"}]}`,
			`{"VpnTunnelOptionsSpecifications":[{"TunnelInsideCidr":"169.254.10.0/30"}],` + tags + `}`,
		},
		{
			"a database is tagged without a rotation", "Lightsail::Database",
			`{"RotateMasterUserPassword":true}`, `{"RotateMasterUserPassword":true,` + tags + `}`, `{}`, `{` + tags + `}`,
		},
		{
			"a DocumentDB cluster is tagged without its password", "DocDB::DBCluster",
			`{"MasterUserPassword":"p"}`, `{"MasterUserPassword":"p",` + tags + `}`, `{}`, `{` + tags + `}`,
		},
		{
			"a location is tagged without its password", "DataSync::LocationSMB",
			`{"User":"a","Password":"p"}`, `{"User":"a","Password":"p",` + tags + `}`, `{"User":"a"}`, `{"User":"a",` + tags + `}`,
		},
		{
			"a hypervisor is renamed without its credentials", "BackupGateway::Hypervisor",
			`{"Name":"a","Username":"u","Password":"p"}`, `{"Name":"b","Username":"u","Password":"p"}`, `{}`, `{"Name":"b"}`,
		},
		{
			"another user comes with the password", "BackupGateway::Hypervisor",
			`{"Username":"u","Password":"p"}`, `{"Username":"v","Password":"p"}`, `{}`, `{"Username":"v","Password":"p"}`,
		},
		{
			"a cluster is tagged without its password", "Redshift::Cluster",
			`{"MasterUserPassword":"p"}`, `{"MasterUserPassword":"p",` + tags + `}`, `{}`, `{` + tags + `}`,
		},
		{
			"a new password is sent", "Redshift::Cluster", `{"MasterUserPassword":"p"}`, `{"MasterUserPassword":"q"}`, `{}`, `{"MasterUserPassword":"q"}`,
		},
		{
			"an Aurora cluster is tagged without its password", "RDS::DBCluster",
			`{"MasterUserPassword":"p"}`, `{"MasterUserPassword":"p",` + tags + `}`, `{}`, `{` + tags + `}`,
		},
		{
			"a database is tagged without its passwords", "RDS::DBInstance",
			`{"MasterUserPassword":"p","TdeCredentialPassword":"t"}`, `{"MasterUserPassword":"p","TdeCredentialPassword":"t",` + tags + `}`, `{}`, `{` + tags + `}`,
		},
		{
			"a database gets a password in place of a managed one", "RDS::DBInstance",
			`{"ManageMasterUserPassword":true}`, `{"MasterUserPassword":"p"}`, `{"ManageMasterUserPassword":true}`, `{"MasterUserPassword":"p"}`,
		},
		{
			"a cluster that no longer pauses loses its delay", "RDS::DBCluster",
			scaling(`"MinCapacity":0`), scaling(`"MinCapacity":0.5`), scaling(`"MinCapacity":0,"SecondsUntilAutoPause":300`), scaling(`"MinCapacity":0.5`),
		},
		{
			"a cluster that still pauses keeps its delay", "RDS::DBCluster",
			scaling(`"MinCapacity":0,"MaxCapacity":2`), scaling(`"MinCapacity":0,"MaxCapacity":4`),
			scaling(`"MinCapacity":0,"MaxCapacity":2,"SecondsUntilAutoPause":600`), scaling(`"MinCapacity":0,"MaxCapacity":4,"SecondsUntilAutoPause":600`),
		},
		{
			"a new substitution gets the definition that has its placeholder", "StepFunctions::StateMachine",
			`{"DefinitionString":"${T}","DefinitionSubstitutions":{"T":"old"}}`, `{"DefinitionString":"${T}","DefinitionSubstitutions":{"T":"new"}}`,
			`{"DefinitionString":"old"}`, `{"DefinitionString":"${T}","DefinitionSubstitutions":{"T":"new"}}`,
		},
		{
			"a definition is not sent beside the one that was read", "StepFunctions::StateMachine",
			`{"Definition":{"StartAt":"A"}}`, `{"Definition":{"StartAt":"A"},` + tags + `}`, `{"DefinitionString":"read"}`, `{"Definition":{"StartAt":"A"},` + tags + `}`,
		},
		{
			"nor is a definition in S3", "StepFunctions::StateMachine",
			`{"DefinitionS3Location":{"Bucket":"b","Key":"1"}}`, `{"DefinitionS3Location":{"Bucket":"b","Key":"2"}}`,
			`{"DefinitionString":"read"}`, `{"DefinitionS3Location":{"Bucket":"b","Key":"2"}}`,
		},
		{
			"a state machine without substitutions keeps its live definition", "StepFunctions::StateMachine",
			`{"DefinitionString":"declared"}`, `{"DefinitionString":"declared",` + tags + `}`, `{"DefinitionString":"read"}`, `{"DefinitionString":"read",` + tags + `}`,
		},
		{
			"a password is sent with a new user name", "RedshiftServerless::Namespace",
			`{"AdminUsername":"a","AdminUserPassword":"p"}`, `{"AdminUsername":"b","AdminUserPassword":"p"}`,
			`{"AdminUsername":"a"}`, `{"AdminUsername":"b","AdminUserPassword":"p"}`,
		},
		{
			"passwords are sent with a write-only property that needs them", "ElastiCache::User",
			`{"NoPasswordRequired":false,"Passwords":["p"]}`, `{"NoPasswordRequired":false,"Passwords":["p"],` + tags + `}`,
			`{}`, `{"NoPasswordRequired":false,"Passwords":["p"],` + tags + `}`,
		},
		{
			"a workgroup without an engine version lets Athena choose", "Athena::WorkGroup",
			`{"WorkGroupConfiguration":{"EngineVersion":{"SelectedEngineVersion":"3"}}}`, `{"WorkGroupConfiguration":{}}`,
			`{"WorkGroupConfiguration":{"EngineVersion":{"SelectedEngineVersion":"3","EffectiveEngineVersion":"3"}}}`,
			`{"WorkGroupConfiguration":{"EngineVersion":{"SelectedEngineVersion":"AUTO","EffectiveEngineVersion":"3"}}}`,
		},
		{
			"a delivery to a log group is tagged without settings of S3", "Logs::Delivery", `{}`, `{` + tags + `}`,
			`{"DeliveryDestinationType":"CWL","S3EnableHiveCompatiblePath":false,"S3SuffixPath":""}`, `{"DeliveryDestinationType":"CWL",` + tags + `}`,
		},
		{
			"a delivery to a bucket keeps its settings", "Logs::Delivery", `{}`, `{` + tags + `}`,
			`{"S3EnableHiveCompatiblePath":true,"S3SuffixPath":"p"}`, `{"S3EnableHiveCompatiblePath":true,"S3SuffixPath":"p",` + tags + `}`,
		},
	} {
		typ, _ := schema.Lookup("AWS::" + c.typeName)

		got := apply(t, decoded(t, c.live), Patch(typ, decoded(t, c.previous), decoded(t, c.desired), decoded(t, c.live)))

		if !jsonvalue.Equal(got, decoded(t, c.want)) {
			t.Errorf("%s: the patched model is %v, want %s", c.name, got, c.want)
		}
	}
}

func TestADeleteWithoutItsProtectionCheckIsReported(t *testing.T) {
	for check, want := range map[string]int{"BYPASS": 1, "APPLY": 1, "ACCOUNT_DEFAULT": 0} {
		if got := resourcetype.DeleteOptions("AWS::AppConfig::Environment", map[string]any{"DeletionProtectionCheck": check}); len(got) != want {
			t.Errorf("with %s the delete has the options %v, want %d", check, got, want)
		}
	}
}
