package sandbox

import (
	"math/rand/v2"
	"testing"

	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const versionARN = "arn:aws:states:us-east-1:123456789012:stateMachine:m:1"

// knownRejections lists common updates that Cloud Control rejects if the patch simply replaces whole properties. `declared` has the
// properties for the create, which are merged into the smallest valid properties of the type. `change` has the properties that the update
// changes.
var knownRejections = []struct{ typeName, declared, change string }{
	{"AWS::Batch::ComputeEnvironment", `{"ComputeResources":{"Type":"FARGATE","MaxvCpus":4,"Subnets":[]},"UpdatePolicy":{}}`, `{"State":"DISABLED"}`},
	{"AWS::Bedrock::Flow", `{"DefinitionString":"{}"}`, `{"Description":"d"}`},
	{"AWS::CloudFormation::StackSet", `{"TemplateURL":"https://example.com/t"}`, `{"Description":"d"}`},
	{"AWS::CloudFront::Distribution", `{}`, `{"Tags":[{"Key":"a","Value":"b"}]}`},
	{"AWS::Config::ConfigRule", `{}`, `{"InputParameters":{"maxAccessKeyAge":90}}`},
	{"AWS::Connect::User", `{}`, `{"IdentityInfo/FirstName":"a"}`},
	{"AWS::DataSync::Task", `{}`, `{"Options/VerifyMode":"NONE"}`},
	{"AWS::EC2::Volume", `{"VolumeType":"gp3"}`, `{"VolumeType":"gp2"}`},
	{"AWS::EKS::Cluster", `{"AccessConfig":{"AuthenticationMode":"API","BootstrapClusterCreatorAdminPermissions":true}}`, `{"Version":"1.34"}`},
	{"AWS::EKS::Cluster", `{}`, `{"KubernetesNetworkConfig/ElasticLoadBalancing/Enabled":true}`},
	{"AWS::ElasticLoadBalancingV2::ListenerRule", `{"Conditions":[{"Field":"path-pattern","PathPatternConfig":{"Values":["/"]}}]}`, `{"Priority":7}`},
	{"AWS::Glue::Job", `{"WorkerType":"G.1X","NumberOfWorkers":2}`, `{"Command/ScriptLocation":"s3://b/2.py"}`},
	{"AWS::GuardDuty::Detector", `{}`, `{"Enable":false}`},
	{"AWS::GuardDuty::Detector", `{"Features":[{"Name":"S3_DATA_EVENTS","Status":"ENABLED"}]}`, `{"Enable":false}`},
	{"AWS::ImageBuilder::DistributionConfiguration", `{"Distributions":[{"Region":"us-east-1","AmiDistributionConfiguration":{}}]}`, `{"Description":"d"}`},
	{"AWS::ImageBuilder::InfrastructureConfiguration", `{}`, `{"Description":"d"}`},
	{"AWS::KinesisVideo::SignalingChannel", `{}`, `{"MessageTtlSeconds":30}`},
	{"AWS::KinesisVideo::Stream", `{}`, `{"DataRetentionInHours":2}`},
	{"AWS::Lambda::EventInvokeConfig", `{}`, `{"MaximumRetryAttempts":0}`},
	{"AWS::Lambda::EventInvokeConfig", `{"DestinationConfig/OnFailure/Destination":"arn:aws:sqs:us-east-1:123456789012:q"}`, `{"MaximumRetryAttempts":0}`},
	{"AWS::Lambda::EventSourceMapping", `{"StartingPosition":"LATEST"}`, `{"BatchSize":5}`},
	{"AWS::OpenSearchService::Domain", `{}`, `{"EBSOptions/VolumeSize":11}`},
	{"AWS::Pipes::Pipe", `{"SourceParameters/DynamoDBStreamParameters/StartingPosition":"LATEST"}`, `{"Description":"d"}`},
	{"AWS::RDS::DBInstance", `{"DBSnapshotIdentifier":"s"}`, `{"DBInstanceClass":"db.t3.small"}`},
	{"AWS::SecretsManager::RotationSchedule", `{"RotationRules":{"ScheduleExpression":"rate(30 days)"}}`, `{"RotationLambdaARN":"f"}`},
	{"AWS::SSM::Document", `{"Attachments":[{"Key":"SourceUrl"}]}`, `{"Tags":[{"Key":"a","Value":"b"}]}`},
	{"AWS::StepFunctions::StateMachineAlias", `{"DeploymentPreference":{"Type":"ALL_AT_ONCE","StateMachineVersionArn":"` + versionARN + `"}}`, `{"Description":"d"}`},
	{"AWS::VpcLattice::Rule", `{}`, `{"Priority":7}`},
	{"AWS::WAFv2::WebACL", `{}`, `{"TokenDomains":["example.com"]}`},
}

// createMinimal creates a resource with the smallest set of properties that its schema accepts, and returns those properties. The argument
// is a JSON object that overrides some of the values.
func (r *subject) createMinimal(adjustments string) map[string]any {
	r.t.Helper()
	declared := minimal{r.typ, rand.New(rand.NewPCG(1, 1))}.model()
	adjust(r.t, declared, adjustments)
	r.create(declared)
	return declared
}

// expectPlainPatchRefused checks that the sandbox rejects a naive patch. Such a patch replaces the whole value of each property that has
// changed, and of each property that has a write-only part.
func (r *subject) expectPlainPatchRefused(previous, desired map[string]any) {
	r.t.Helper()
	var patch []cc.PatchOperation
	for name, value := range desired {
		if !jsonvalue.Equal(public(r.typ, previous)[name], value) {
			patch = append(patch, cc.PatchOperation{Op: "add", Path: "/" + name, Value: value})
		}
	}
	update := mutation{caller: r.caller, route: routeCloudControl, op: opUpdate, typeName: r.typ.Name, identifier: r.id, patch: encode(patch)}
	event, err := r.s.submit(r.t.Context(), update)
	if err == nil {
		event, err = r.s.status(r.caller, routeCloudControl, event.RequestToken)
	}
	if err == nil && event.OperationStatus != statusFailed {
		r.t.Errorf("the patch %s has the status %s, want it refused", update.patch, event.OperationStatus)
	}
}

func TestTheProviderAvoidsWhatHandlersRefuse(t *testing.T) {
	s := newHarness(t, Options{}).s
	tested := map[string]bool{}
	for i, c := range knownRejections {
		tested[c.typeName] = true
		t.Run(c.typeName, func(t *testing.T) {
			r := newSubject(t, s, c.typeName, i)
			previous := r.createMinimal(c.declared)
			desired := format.Clone(previous)
			adjust(t, desired, c.change)
			r.expectPlainPatchRefused(previous, desired)
			before := public(r.typ, r.stored())
			after, err := r.run(provider.Request{Previous: previous, Properties: desired})
			if err != nil || jsonvalue.Equal(before, after.Observed) {
				t.Errorf("the patch %v returned %v, want a changed resource", r.patch, err)
			}
		})
	}
	for name, h := range handlers {
		if h.source == "" || !tested[name] && h.deleteError == "" {
			t.Errorf("the handlers of %s lack a source or a case, want both", name)
		}
	}
}

func TestATagChangeKeepsTheTagsOfOthers(t *testing.T) {
	s := newHarness(t, Options{}).s
	const foreign = `{"Key":"aws:cloudformation:stack-name","Value":"s"},{"Key":"cost","Value":"c"}`
	for i, c := range []struct{ typeName, declared, live, desired, want string }{
		{
			"AWS::SNS::Topic", `[{"Key":"a","Value":"1"}]`, `[` + foreign + `,{"Key":"a","Value":"1"}]`,
			`[{"Key":"b","Value":"2"}]`, `[{"Key":"b","Value":"2"},` + foreign + `]`,
		},
		{"AWS::SNS::Topic", `[{"Key":"a","Value":"1"}]`, `[` + foreign + `,{"Key":"a","Value":"1"}]`, `null`, `[` + foreign + `]`},
		{"AWS::Glue::Crawler", `{"a":"1"}`, `{"a":"1","aws:x":"s"}`, `{"b":"2"}`, `{"aws:x":"s","b":"2"}`},
		{"AWS::Glue::Crawler", `{"a":"1"}`, `{"a":"1","aws:x":"s"}`, `null`, `{"aws:x":"s"}`},
	} {
		r := newSubject(t, s, c.typeName, i)
		previous := r.createMinimal(`{"Tags":` + c.declared + `}`)
		live := r.stored()
		adjust(t, live, `{"Tags":`+c.live+`}`)
		r.store(live)
		desired := format.Clone(previous)
		adjust(t, desired, `{"Tags":`+c.desired+`}`)
		if desired["Tags"] != nil {
			r.expectPlainPatchRefused(previous, desired)
		}
		after, err := r.run(provider.Request{Previous: previous, Properties: desired})
		if got := encode(after.Observed["Tags"]); err != nil || got != c.want {
			t.Errorf("%s has the tags %s and the error %v, want %s", c.typeName, got, err, c.want)
		}
	}
}

func TestTheContentOfADocumentIsUpdatedOnlyAsANewVersion(t *testing.T) {
	s := newHarness(t, Options{}).s
	for i, method := range []string{"Replace", "NewVersion"} {
		r := newSubject(t, s, "AWS::SSM::Document", i)
		previous := r.createMinimal(`{"Content":{"a":"1"},"UpdateMethod":"` + method + `"}`)
		_, err := r.run(provider.Request{Previous: previous, Properties: jsonvalue.ReplaceIn(previous, []string{"Content", "a"}, "2")})
		if want := map[string]provider.Kind{"Replace": provider.KindImmutable}[method]; provider.KindOf(err) != want {
			t.Errorf("with %s the update returned %v, want the kind %q", method, err, want)
		}
	}
}

func TestARefusedRollbackSucceedsOnlyIfThereIsNothingToRevert(t *testing.T) {
	r := newSubject(t, newHarness(t, Options{}).s, "AWS::Athena::WorkGroup", 0)
	live := r.createMinimal(`{"Description":"live"}`)
	other := jsonvalue.ReplaceIn(live, []string{"Description"}, "other")
	r.failWith = cctypes.HandlerErrorCodeInvalidRequest
	if _, err := r.run(provider.Request{Previous: other, Properties: live, Undoing: true}); err != nil {
		t.Errorf("the rollback of an update without an effect returned %v, want success", err)
	}
	if _, err := r.run(provider.Request{Previous: live, Properties: other, Undoing: true}); err == nil {
		t.Error("the refused rollback of an applied update succeeded, want an error")
	}
}
