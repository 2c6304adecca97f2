package local

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const uncheckedWarning = "the sandbox can't check values that it has made up"

func customResource(name string, properties object) object {
	properties["ServiceToken"] = "arn:aws:lambda:us-east-1:123456789012:function:handler"
	return resource("Custom::"+name, properties)
}

func itemOf(index int, list any) object { return object{"Fn::Select": []any{index, list}} }

func splitAt(delimiter string, text any) object { return object{"Fn::Split": []any{delimiter, text}} }

// deployUnchanging deploys an app twice, and checks that the second deploy changes nothing. It returns the messages of the first.
func deployUnchanging(t *testing.T, p *Plane, asm *assembly.Assembly) string {
	t.Helper()
	h := deployWith(t, p, asm, request.Options{})
	if h.Result != runlog.ResultSucceeded {
		t.Fatal(describeRun(t, p, h))
	}
	again := deployWith(t, p, asm, request.Options{})
	if c := again.Counts; again.Result != runlog.ResultSucceeded || c.Created+c.Updated+c.Replaced+c.Deleted > 0 {
		t.Errorf("the second deploy has the counts %+v: %s", c, describeRun(t, p, again))
	}
	var messages []string
	for _, r := range must(p.Log().ListRuns(t.Context(), runlog.Filter{Root: h.RunID}))(t) {
		for _, d := range r.Diagnostics {
			if r.Kind == runlog.KindStack {
				messages = append(messages, d.Error())
			}
		}
	}
	return strings.Join(messages, "\n")
}

func TestWhatFailsOnAMadeUpValueCausesOneWarning(t *testing.T) {
	for name, resources := range map[string]object{
		"an ID is split and an attribute is a list": {
			"Source": customResource("Provider", object{}),
			"Uses":   ssmParameterWith(itemOf(1, splitAt(":oidc-provider/", ref("Source")))),
			"Too":    ssmParameterWith(itemOf(0, att("Source", "Keys"))),
		},
		"an attribute is a number": {
			"Source": customResource("Provider", object{}),
			"Uses":   resource("AWS::SQS::Queue", object{"DelaySeconds": att("Source", "Delay")}),
		},
		"an endpoint has a port": {
			"Source": resource("AWS::AmazonMQ::Broker", object{
				"BrokerName": "b", "DeploymentMode": "SINGLE_INSTANCE", "EngineType": "RABBITMQ", "HostInstanceType": "mq.t3.micro", "PubliclyAccessible": false,
			}),
			"Uses": ssmParameterWith(itemOf(2, splitAt(":", itemOf(1, att("Source", "AmqpEndpoints"))))),
		},
		"an ARN must match a pattern": {
			"Source": customResource("Component", object{}),
			"Uses": resource("AWS::ImageBuilder::ImageRecipe", object{
				"Name": "base", "Version": "1.0.0", "ParentImage": "ami-0123456789abcdef0", "Components": []any{object{"ComponentArn": att("Source", "Arn")}},
			}),
		},
		"a VPC gets its block from a pool": {
			"Source": resource("AWS::EC2::VPC", object{"Ipv4IpamPoolId": "ipam-pool-0123456789abcdef0", "Ipv4NetmaskLength": 18}),
			"Uses":   resource("AWS::EC2::Subnet", object{"VpcId": ref("Source"), "CidrBlock": itemOf(0, object{"Fn::Cidr": []any{att("Source", "CidrBlock"), 4, 8}})}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := deployUnchanging(t, openPlane(t, Options{Dir: t.TempDir()}), writeApp(t, map[string]object{"App": {"Resources": resources}}, nil))
			if strings.Count(got, uncheckedWarning) != 1 || !strings.Contains(got, "Uses") || strings.Contains(got, "Source") {
				t.Errorf("the messages are %q, want one warning that names Uses", got)
			}
		})
	}
}

func TestAMadeUpValueThatFitsCausesNoWarning(t *testing.T) {
	t.Parallel()
	app := writeApp(t, map[string]object{"App": {"Resources": object{"C": customResource("Provider", object{}), "P": ssmParameterWith(att("C", "Name"))}}}, nil)
	if got := deployUnchanging(t, openPlane(t, Options{Dir: t.TempDir()}), app); got != "" {
		t.Errorf("the messages are %q, want none", got)
	}
}

func TestAValueOfKnownFormatIsStillChecked(t *testing.T) {
	a := newAccounts(t)
	a.failWith("out of range", runlog.CommandDeploy, stackInEnv{"App", ownAccount, usRegion, object{"Resources": object{
		"Topic": resource("AWS::SNS::Topic", object{}), "P": ssmParameterWith(itemOf(6, splitAt(":", ref("Topic")))),
	}}})
}

func TestAMadeUpValuePassesTheConstraintsOfANestedStack(t *testing.T) {
	t.Parallel()
	app := placedApp(t, stackInEnv{"App", ownAccount, usRegion, object{"Resources": object{
		"C": customResource("Provider", object{}), "Inner": nestedIn("inner", object{"Vpc": att("C", "Vpc")}),
	}}})
	write(t, filepath.Join(app.Dir, "inner.template.json"), object{
		"Parameters": object{"Vpc": object{"Type": "AWS::EC2::VPC::Id"}},
		"Rules":      object{"Known": object{"Assertions": []any{object{"Assert": object{"Fn::Equals": []any{ref("Vpc"), "vpc-01234567"}}}}}},
		"Resources":  object{"P": ssmParameterWith(ref("Vpc"))},
	})
	if got := deployUnchanging(t, openPlane(t, Options{Dir: t.TempDir()}), readAssembly(t, app.Dir)); !strings.Contains(got, uncheckedWarning) {
		t.Errorf("the messages are %q, want a warning", got)
	}
}

func TestWhatTheAccountLacksIsMadeUpOnlyOnRequest(t *testing.T) {
	for name, value := range map[string]any{
		"/net/cidr":    ref("FromSSM"),
		"Net-Cidr":     importOf("Net-Cidr"),
		"CidrOutput":   object{"Fn::GetStackOutput": object{"StackName": "Net", "OutputName": "CidrOutput"}},
		"/net/dynamic": "{{resolve:ssm:/net/dynamic:3}}",
		"net-secret":   "{{resolve:secretsmanager:net-secret:SecretString:cidr}}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			app := writeApp(t, map[string]object{"App": {
				"Parameters": object{"FromSSM": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/net/cidr"}},
				"Resources":  object{"Vpc": resource("AWS::EC2::VPC", object{"CidrBlock": value})},
			}}, nil)
			p := openPlane(t, Options{Dir: t.TempDir()})
			h := deployWith(t, p, app, request.Options{})
			got := describeRun(t, p, h)
			for _, d := range h.Diagnostics {
				got += d.Next
			}
			if h.Result != runlog.ResultFailed || !strings.Contains(got, madeup.Flag) {
				t.Errorf("without the flag, the deploy has ended as %s, want an error that names the flag", got)
			}
			got = deployUnchanging(t, openPlane(t, Options{Dir: t.TempDir(), MakeUpMissing: true}), app)
			if strings.Count(got, "on AWS, the deploy needs") != 1 || !strings.Contains(got, name) {
				t.Errorf("the messages are %q, want one warning that names %s", got, name)
			}
		})
	}
}

func TestAnAttachedSecretHasTheKeysOfItsDatabase(t *testing.T) {
	t.Parallel()
	key := func(secret, name string) object {
		return object{"Fn::Sub": "{{resolve:secretsmanager:${" + secret + "}:SecretString:" + name + "}}"}
	}
	deployUnchanging(t, openPlane(t, Options{Dir: t.TempDir()}), writeApp(t, map[string]object{"App": {"Resources": object{
		"Secret": resource("AWS::SecretsManager::Secret", object{"GenerateSecretString": object{"SecretStringTemplate": "{}", "GenerateStringKey": "password"}}),
		"Db":     resource("AWS::RDS::DBCluster", object{"Engine": "aurora-mysql", "MasterUsername": "owner", "MasterUserPassword": key("Secret", "password")}),
		"Attached": resource("AWS::SecretsManager::SecretTargetAttachment", object{
			"SecretId": ref("Secret"), "TargetId": ref("Db"), "TargetType": "AWS::RDS::DBCluster",
		}),
		"Host": ssmParameterWith(key("Attached", "host")),
	}}}, nil))
}

func TestAReferenceBetweenRegionsCarriesItsValue(t *testing.T) {
	a := newAccounts(t)
	edge := func(name string) stackInEnv {
		return stackInEnv{"Edge", ownAccount, usRegion, object{"Resources": object{
			"Writer": customResource("CrossRegionExportWriter", object{"WriterProps": object{"region": euRegion, "exports": object{name: "value of " + name}}}),
		}}}
	}
	site := stackInEnv{"Site", ownAccount, euRegion, object{"Resources": object{
		"Reader": customResource("CrossRegionExportReader", object{"ReaderProps": object{"region": euRegion, "imports": object{"/b": "{{resolve:ssm:/b}}"}}}),
		"Copy":   resource("AWS::SSM::Parameter", object{"Name": "/copy", "Type": "String", "Value": att("Reader", "/b")}),
	}}}
	a.succeed(runlog.CommandDeploy, edge("/a"))
	a.wantValues(ownAccount, euRegion, "value of /a")
	a.succeed(runlog.CommandDeploy, edge("/b"))
	a.wantValues(ownAccount, euRegion, "value of /b")
	a.succeed(runlog.CommandDeploy, site)
	if got, err := a.plane.Sandbox().ParameterValue(t.Context(), sandbox.Caller{Account: ownAccount, Region: euRegion}, "/copy", ""); got != "value of /b" {
		t.Errorf("the consumer has got %q: %v", got, err)
	}
	a.succeed(runlog.CommandDestroy, site, edge("/b"))
	a.wantValues(ownAccount, euRegion)
}
