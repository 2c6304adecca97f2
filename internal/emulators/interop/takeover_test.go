//go:build emulators

package interop

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	bucket "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// These tests have the situations in which the two tools have disagreed.

// inBothDirections runs a scenario twice, so that each tool is the first once.
func inBothDirections(t *testing.T, scenario func(w *world, first, second tool)) {
	t.Helper()
	for first, second := range map[string]string{"slipway": "cdkd", "cdkd": "slipway"} {
		t.Run(first+"-first", func(t *testing.T) { scenario(newCdkdWorld(t), tools[first], tools[second]) })
	}
}

func resource(typeName string, properties object) object {
	return object{"Type": "AWS::" + typeName, "Properties": properties}
}

func sub(text string) object { return object{"Fn::Sub": text} }

func ref(id string) object { return object{"Ref": id} }

func parameter(value any) object {
	return resource("SSM::Parameter", object{"Type": "String", "Value": value})
}

// put makes a template the app's only stack, App.
func (w *world) put(template object) {
	testfiles.Write(w, w.file(""), "App.json", string(must(json.Marshal(template))))
	stack := testfiles.Stack{ID: "App", Template: "App.json", Account: w.account, Region: region}
	testfiles.Write(w, w.file(""), "manifest.json", testfiles.Manifest(stack))
}

// nest writes the template of a nested stack, and returns its resource.
func (w *world) nest(file string, resources object) object {
	testfiles.Write(w, w.file(""), file, string(must(json.Marshal(object{"Resources": resources}))))
	stack := resource("CloudFormation::Stack", object{"TemplateURL": "https://s3.us-east-1.amazonaws.com/assets/" + file})
	stack["Metadata"] = object{"aws:asset:path": file}
	return stack
}

func (w *world) do(by tool, line string) {
	w.Helper()
	w.run(0, by.command(w, line+" --yes"))
}

// recordedIDs returns the physical IDs of all stacks, by stack and logical ID.
func (w *world) recordedIDs() map[string]string {
	ids := map[string]string{}
	for _, file := range must(w.states.Objects.List(w.Context(), "cdkd/", objectstore.Bounds{})) {
		if parts := strings.Split(file.Key, "/"); parts[len(parts)-1] == "state.json" {
			for id, r := range w.loadState(parts[1]).Resources {
				ids[parts[1]+"/"+id] = r.PhysicalID
			}
		}
	}
	return ids
}

// deployKeeps deploys, and checks that each resource stays the same one.
func (w *world) deployKeeps(by tool, flags string) {
	w.Helper()
	before := w.recordedIDs()
	w.do(by, "deploy **"+flags)
	if after := w.recordedIDs(); !maps.Equal(before, after) {
		w.Errorf("the deploy has changed the resources\n%v\nto\n%v", before, after)
	}
}

func TestANestedStackKeepsItsNameAndItsID(t *testing.T) {
	inBothDirections(t, func(w *world, first, second tool) {
		named := func() object {
			return object{"Alerts": resource("SNS::Topic", object{"TopicName": sub("${AWS::StackName}-alerts")}), "ID": parameter(ref("AWS::StackId"))}
		}
		kid := named()
		kid["Inner"] = w.nest("inner.json", named())
		w.put(object{"Resources": object{"Kid": w.nest("kid.json", kid)}})
		w.do(first, "deploy --all")

		for _, by := range []tool{second, first} {
			w.expect(by.diff(w))
			w.deployKeeps(by, "")
		}
		if name := w.loadState("App~Kid~Inner").Former().StackName; name == "" {
			w.Error("the innermost stack has no stored name")
		}
	})
}

func TestAMigratedStackKeepsItsID(t *testing.T) {
	inBothDirections(t, func(w *world, first, second tool) {
		name := object{"Fn::Select": []any{2, object{"Fn::Split": []any{"/", ref("AWS::StackId")}}}}
		template := object{"Resources": object{"Alerts": resource("SNS::Topic", object{"TopicName": name})}}
		w.create("App", must(json.Marshal(template)))
		w.put(template)
		w.do(first, "import App --migrate-from-cloudformation")

		w.expect(second.diff(w))
		w.deployKeeps(second, "")
	})
}

func TestARollbackReturnsToTheOriginalFileSystem(t *testing.T) {
	inBothDirections(t, func(w *world, first, second tool) {
		app := func(encrypted bool) object {
			return object{"Files": resource("EFS::FileSystem", object{"Encrypted": encrypted}), "Pointer": parameter(ref("Files"))}
		}
		w.put(object{"Resources": app(false)})
		w.do(first, "deploy --all")
		original := w.recordedIDs()

		failing := app(true)
		broken := resource("SNS::Topic", object{"DisplayName": "{{resolve:secretsmanager:missing}}"})
		broken["DependsOn"] = "Pointer"
		failing["Broken"] = broken
		w.put(object{"Resources": failing})
		w.run(1, first.command(w, "deploy --all --no-rollback --force-stateful-recreation --yes"))
		if maps.Equal(original, w.recordedIDs()) {
			w.Fatal("the failed deploy has replaced nothing")
		}

		w.do(second, "rollback App")
		w.put(object{"Resources": app(false)})
		w.deployKeeps(first, "")
		w.expect([]string{w.recordedIDs()["App/Files"]}, original["App/Files"])
		w.mustRun("drift App")
	})
}

func TestAnUnchangedNoEchoValueReplacesNothing(t *testing.T) {
	inBothDirections(t, func(w *world, first, second tool) {
		trust := object{"Version": "2012-10-17", "Statement": []object{{
			"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": object{"Service": "lambda.amazonaws.com"},
		}}}
		for i, by := range []tool{first, second, first} {
			w.put(object{
				"Parameters": object{"Team": object{"Type": "String", "NoEcho": true, "Default": "hidden-team"}},
				"Resources": object{
					"Role":  resource("IAM::Role", object{"AssumeRolePolicyDocument": trust, "Path": sub("/${Team}/")}),
					"Other": parameter(strings.Repeat("x", i+1)),
				},
			})
			if i == 0 {
				w.do(by, "deploy --all")
			} else {
				w.deployKeeps(by, "")
			}
		}
	})
}

func TestAnIngressRuleIsReplacedAndDeletedByTheOtherTool(t *testing.T) {
	inBothDirections(t, func(w *world, first, second tool) {
		put := func(source string) {
			group := resource("EC2::SecurityGroup", object{"GroupDescription": "group", "VpcId": ref("Vpc")})
			w.put(object{"Resources": object{
				"Vpc": resource("EC2::VPC", object{"CidrBlock": "10.0.0.0/16"}), "Db": group, "Web": group, "Jobs": group,
				"Rule": resource("EC2::SecurityGroupIngress", object{
					"GroupId": ref("Db"), "IpProtocol": "tcp", "FromPort": 5432, "ToPort": 5432, "SourceSecurityGroupId": ref(source),
				}),
			}})
		}
		put("Web")
		w.do(first, "deploy --all")
		put("Jobs")
		w.do(second, "deploy --all")

		ids := w.recordedIDs()
		w.expect(w.ingressSources(ids["App/Db"]), ids["App/Jobs"])
		w.expect(first.diff(w))
		w.do(first, "destroy --all")
	})
}

func (w *world) ingressSources(group string) (sources []string) {
	out := must(ec2.NewFromConfig(w.cfg).DescribeSecurityGroups(w.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{group}}))
	for _, permission := range out.SecurityGroups[0].IpPermissions {
		for _, pair := range permission.UserIdGroupPairs {
			sources = append(sources, *pair.GroupId)
		}
	}
	return sources
}

func TestTheRoleOfCdkdIsAssumed(t *testing.T) {
	w := newWorld(t)
	trust := `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "*"}}]}`
	role := must(iam.NewFromConfig(w.cfg).CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: new("deploy"), AssumeRolePolicyDocument: &trust}))
	w.env = append(w.env, "CDKD_ROLE_ARN="+*role.Role.Arn)
	w.put(object{"Resources": object{"Value": parameter("x")}})

	w.mustRun("deploy --all --yes")

	if out, _ := w.run(0, w.slipway("runs list --json")); !strings.Contains(out, "assumed-role/deploy/") {
		t.Errorf("the run was not made by the role:\n%s", out)
	}
}

func TestTheGarbageCollectionOfCdkdKeepsTheRegistration(t *testing.T) {
	w := newCdkdWorld(t)
	w.do(tools["cdkd"], "bootstrap")
	w.mustRun("bootstrap --yes")
	assets := &bucket.Store{Client: w.cfn.S3, Bucket: "cdkd-assets-" + w.account + "-" + region, Owner: w.account}
	must(assets.Put(t.Context(), "unused.zip", nil, objectstore.Condition{}))
	time.Sleep(time.Second) // S3 has the age of an object in seconds.

	w.do(tools["cdkd"], "gc --older-than 0.0001h")

	var left []string
	for _, file := range must(assets.List(t.Context(), "", objectstore.Bounds{})) {
		left = append(left, file.Key)
	}
	w.expect(left, "_slipway/state-buckets/"+w.account+"/cdkd-state-"+w.account)
}
