//go:build emulators

package interop

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
)

// takeovers is how many real apps each tool takes over from the other.
const takeovers = 20

// commonTypes are types that the emulator has, and for which both tools have an SDK provider.
var commonTypes = strings.Fields(`ApiGateway::Account ApiGateway::Deployment ApiGateway::Method ApiGateway::Resource ApiGateway::RestApi
	ApiGateway::Stage CloudWatch::Alarm DynamoDB::Table EC2::EIP EC2::InternetGateway EC2::NatGateway EC2::Route EC2::RouteTable
	EC2::SecurityGroup EC2::SecurityGroupIngress EC2::Subnet EC2::SubnetRouteTableAssociation EC2::VPC EC2::VPCGatewayAttachment ECR::Repository
	ECS::Cluster ECS::TaskDefinition Events::EventBus Events::Rule IAM::Group IAM::InstanceProfile IAM::ManagedPolicy IAM::Policy IAM::Role
	IAM::User Kinesis::Stream KMS::Alias KMS::Key Lambda::EventSourceMapping Lambda::Function Lambda::Permission Logs::LogGroup S3::Bucket
	S3::BucketPolicy SecretsManager::Secret SNS::Subscription SNS::Topic SNS::TopicPolicy SQS::Queue SQS::QueuePolicy SSM::Parameter
	StepFunctions::StateMachine`)

// beyondEmulator has the texts by which a template needs an asset, or a feature that the emulator lacks.
var beyondEmulator = []string{"-assets-", "DataProtectionPolicy"}

// isDeployable reports whether an assembly has at least two resources, only commonTypes, and needs no assets or parameters.
func isDeployable(dir string) bool {
	resources := 0
	for _, file := range must(filepath.Glob(filepath.Join(dir, "*.template.json"))) {
		var template struct {
			Parameters map[string]any
			Resources  map[string]struct{ Type string }
		}
		body := must(os.ReadFile(file))
		needsMore := slices.ContainsFunc(beyondEmulator, func(text string) bool { return strings.Contains(string(body), text) })
		if json.Unmarshal(body, &template) != nil || len(template.Parameters) > 1 || needsMore {
			return false
		}

		for _, r := range template.Resources {
			if !slices.Contains(commonTypes, strings.TrimPrefix(r.Type, "AWS::")) {
				return false
			}
		}
		resources += len(template.Resources)
	}
	return resources >= 2
}

func TestEachToolTakesOverRealApps(t *testing.T) {
	if !outsidedata.Given() {
		t.Skip("DATA does not name the outside data")
	}

	corpus := outsidedata.Corpus(t)
	apps := slices.Concat(must(filepath.Glob(corpus+"/assemblies/*")), must(filepath.Glob(corpus+"/cdk-tests/apps/*")))
	apps = slices.DeleteFunc(apps, func(dir string) bool { return !isDeployable(dir) })
	if len(apps) < takeovers {
		t.Fatalf("the corpus has only %d apps that the emulator can deploy", len(apps))
	}

	for i := range takeovers {
		dir := apps[i*len(apps)/takeovers]
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			inBothDirections(t, func(w *world, first, second tool) {
				w.ok(os.CopyFS(w.file(""), os.DirFS(dir)))
				w.do(first, "deploy ** --skip-assets")

				w.expect(second.diff(w))
				w.deployKeeps(second, " --skip-assets")
				w.expect(first.diff(w))
				w.do(second, "destroy **")
			})
		})
	}
}
