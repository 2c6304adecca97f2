package sandbox

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

const (
	trust             = `"AssumeRolePolicyDocument":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"lambda.amazonaws.com"},"Action":"sts:AssumeRole"}]}`
	roleR             = `"arn:aws:iam::123456789012:role/team/r"`
	allowRolePolicy   = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":[` + roleR + `]},"Action":"*","Resource":"*"}]}`
	allowAnyonePolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*"}]}`
)

// setupStep creates a resource, and optionally deletes it again.
type setupStep struct {
	typeName, model string
	deleted         bool
}

func (b *harness) do(d setupStep) {
	b.t.Helper()
	id, _ := b.mustCreate(d.typeName, d.model)
	if d.deleted {
		b.delete(d.typeName, id)
	}
}

func TestServicesTemporarilyRejectReferencesToRecentWrites(t *testing.T) {
	sample.Slow(t)
	role := setupStep{typeName: "AWS::IAM::Role", model: `{"RoleName":"r","Path":"/team/",` + trust + `}`}
	function := setupStep{typeName: "AWS::Lambda::Function", model: `{"FunctionName":"f","Role":` + roleR + `,"Code":{"ZipFile":"x"}}`}
	for _, c := range []struct {
		name string
		// The steps in `known` ran long ago and have propagated. The steps in `fresh` ran just now.
		known, fresh []setupStep
		refers       setupStep
		code, says   string
	}{
		{"a function with a new role", nil, []setupStep{role}, function, "InvalidRequest", "The role defined for the function cannot be assumed by Lambda."},
		{
			"a mapping for a function whose role may do something new", []setupStep{role, function},
			[]setupStep{{typeName: "AWS::IAM::RolePolicy", model: `{"RoleName":"r","PolicyName":"p","PolicyDocument":{}}`}},
			setupStep{typeName: "AWS::Lambda::EventSourceMapping", model: `{"FunctionName":"arn:aws:lambda:us-east-1:123456789012:function:f:prod","EventSourceArn":"arn:aws:sqs:us-east-1:123456789012:q"}`},
			"InvalidRequest", "The function execution role does not have permissions to call ReceiveMessage on SQS",
		},
		{
			"a secret's policy for a new role", []setupStep{{typeName: "AWS::SecretsManager::Secret", model: `{"Name":"s"}`}}, []setupStep{role},
			setupStep{typeName: "AWS::SecretsManager::ResourcePolicy", model: `{"SecretId":"s","ResourcePolicy":` + allowRolePolicy + `}`},
			"InvalidRequest", "This resource policy contains an unsupported principal.",
		},
		{
			"a state machine with a new role", nil, []setupStep{role},
			setupStep{typeName: "AWS::StepFunctions::StateMachine", model: `{"RoleArn":` + roleR + `,"DefinitionString":"{}"}`},
			"AccessDenied", "Neither the global service principal",
		},
		{
			"the name of a deleted queue", nil, []setupStep{{"AWS::SQS::Queue", `{"QueueName":"q"}`, true}}, setupStep{typeName: "AWS::SQS::Queue", model: `{"QueueName":"q"}`},
			"InvalidRequest", "You must wait 60 seconds after deleting a queue",
		},
		{
			"the name of a deleted secret", nil, []setupStep{{"AWS::SecretsManager::Secret", `{"Name":"team/s"}`, true}},
			setupStep{typeName: "AWS::SecretsManager::Secret", model: `{"Name":"team/s"}`}, "InvalidRequest", "a secret with this name is already scheduled for deletion",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			refused := 0
			for seed := uint64(1); seed <= 12; seed++ {
				b := newHarness(t, Options{Eventual: true, Seed: seed})
				for _, d := range c.known {
					b.do(d)
					b.clock.Advance(time.Minute)
				}
				for _, d := range c.fresh {
					b.do(d)
				}
				e := b.create(c.refers.typeName, c.refers.model)
				if e.OperationStatus == cctypes.OperationStatusFailed {
					refused++
					if string(e.ErrorCode) != c.code || !strings.Contains(aws.ToString(e.StatusMessage), c.says) {
						t.Fatalf("it is refused with %s: %s", e.ErrorCode, aws.ToString(e.StatusMessage))
					}
					b.clock.Advance(5 * time.Second)
					b.do(c.refers)
				}
			}
			if refused == 0 {
				t.Error("no seed has refused it")
			}
		})
	}
}

func TestRequestsWithoutRecentReferencesSucceed(t *testing.T) {
	for seed := uint64(1); seed <= 12; seed++ {
		b := newHarness(t, Options{Eventual: true, Seed: seed})
		b.do(setupStep{typeName: "AWS::IAM::Role", model: `{"RoleName":"new",` + trust + `}`})
		b.do(setupStep{typeName: "AWS::SecretsManager::Secret", model: `{"Name":"one/s"}`, deleted: true})
		// Eventual consistency must affect none of the following steps. The secret's name differs from that of the deleted secret. The
		// function does not use the new role. The key policy names no specific principal. A log group's name can be reused immediately.
		b.do(setupStep{typeName: "AWS::SecretsManager::Secret", model: `{"Name":"two/s"}`})
		b.do(setupStep{typeName: "AWS::Lambda::Function", model: `{"Role":"arn:aws:iam::123456789012:role/outside","Code":{"ZipFile":"x"}}`})
		b.do(setupStep{typeName: "AWS::KMS::Key", model: `{"KeyPolicy":` + allowAnyonePolicy + `}`})
		b.do(setupStep{typeName: "AWS::Logs::LogGroup", model: `{"LogGroupName":"g"}`, deleted: true})
		b.do(setupStep{typeName: "AWS::Logs::LogGroup", model: `{"LogGroupName":"g"}`})
	}
}

func TestReadsAndListsLagBehindCreations(t *testing.T) {
	late := 0
	for seed := uint64(1); seed <= 24; seed++ {
		b := newHarness(t, Options{Eventual: true, Seed: seed})
		id, _ := b.mustCreate("AWS::EC2::VPC", `{"CidrBlock":"10.0.0.0/16"}`)
		listed := func() int {
			out, err := b.cc.ListResources(t.Context(), &cloudcontrol.ListResourcesInput{TypeName: aws.String("AWS::EC2::VPC")})
			if err != nil {
				t.Fatal(err)
			}
			return len(out.ResourceDescriptions)
		}
		_, err := b.get("AWS::EC2::VPC", id)
		if n := listed(); (n == 0) != (err != nil) || err != nil && codeOf(err) != "ResourceNotFoundException" {
			t.Errorf("%d are listed while reading says %v", n, err)
		}
		if err != nil {
			late++
		}
		b.clock.Advance(time.Second)
		if _, err := b.get("AWS::EC2::VPC", id); err != nil || listed() != 1 {
			t.Errorf("it is not seen later on: %v", err)
		}
	}
	if late == 0 || late == 24 {
		t.Errorf("%d of 24 were not seen at once", late)
	}
}

func TestLagsScaleWithTheSpeed(t *testing.T) {
	at := start.UnixMilli()
	for _, c := range []struct {
		speed  float64
		passed time.Duration
		want   bool
	}{{1, 29 * time.Second, true}, {1, 30 * time.Second, false}, {10, 2 * time.Second, true}, {10, 3 * time.Second, false}, {0, 499 * time.Millisecond, true}, {0, 500 * time.Millisecond, false}} {
		s := &Sandbox{waits: Options{Eventual: true, Speed: c.speed}.WaitSpeed()}
		if got := s.lagging(30*time.Second, at, start.Add(c.passed)); got != c.want {
			t.Errorf("at speed %v, %v after it: %t", c.speed, c.passed, got)
		}
	}
}

func TestWritesAreVisibleImmediatelyByDefault(t *testing.T) {
	b := newHarness(t, Options{})
	b.do(setupStep{typeName: "AWS::IAM::Role", model: `{"RoleName":"r","Path":"/team/",` + trust + `}`})
	b.do(setupStep{typeName: "AWS::Lambda::Function", model: `{"Role":` + roleR + `,"Code":{"ZipFile":"x"}}`})
	b.do(setupStep{typeName: "AWS::SQS::Queue", model: `{"QueueName":"q"}`, deleted: true})
	b.do(setupStep{typeName: "AWS::SQS::Queue", model: `{"QueueName":"q"}`})
	var kept int
	if err := b.s.db.read.QueryRowContext(t.Context(), "SELECT count(*) FROM news").Scan(&kept); err != nil || kept != 0 {
		t.Errorf("%d news are kept, %v", kept, err)
	}
}
