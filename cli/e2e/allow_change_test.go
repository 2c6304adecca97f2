package e2e

import (
	"strings"
	"testing"
)

const allowChangeTemplate = `{"Resources": {
"Jobs1": {"Type": "AWS::SQS::Queue", "Metadata": {"aws:cdk:path": "Shop/Jobs/Resource"}, "DeletionPolicy": "Delete",
 "Properties": {"QueueName": "jobs", "DelaySeconds": 1, "Tags": [{"Key": "team", "Value": "red"}]}},
"News1": {"Type": "AWS::SNS::Topic", "Metadata": {"aws:cdk:path": "Shop/News/Resource"}, "Properties": {"TopicName": "news", "DisplayName": "News"}},
"Proxy1": {"Type": "AWS::SNS::Topic", "Metadata": {"aws:cdk:path": "Shop/Api/{proxy+}/Default"}, "Properties": {"DisplayName": "Proxy"}},
"Files1": {"Type": "AWS::S3::Bucket", "Metadata": {"aws:cdk:path": "Shop/Files/Resource"}, "DeletionPolicy": "Retain"},
"Role1": {"Type": "AWS::IAM::Role", "Metadata": {"aws:cdk:path": "Shop/Worker/ServiceRole/Resource"}, "Properties": {"Description": "works",
 "AssumeRolePolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
"Policy1": {"Type": "AWS::IAM::Policy", "Metadata": {"aws:cdk:path": "Shop/Worker/ServiceRole/DefaultPolicy/Resource"}, "Properties": {
 "PolicyName": "work", "Roles": [{"Ref": "Role1"}], "PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "*"}]}}},
"Group1": {"Type": "AWS::EC2::SecurityGroup", "Metadata": {"aws:cdk:path": "Shop/Group/Resource"}, "Properties": {"GroupDescription": "web",
 "SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/16"}]}},
"Worker1": {"Type": "AWS::Lambda::Function",
 "Metadata": {"aws:cdk:path": "Shop/Worker/Resource", "aws:asset:path": "asset.v1", "aws:asset:property": "Code"},
 "Properties": {"Role": {"Fn::GetAtt": ["Role1", "Arn"]}, "Runtime": "nodejs22.x", "Handler": "index.handler", "MemorySize": 128,
  "Code": {"S3Bucket": "assets", "S3Key": "v1.zip"}, "Environment": {"Variables": {"LEVEL": "info", "COLOR": "blue"}}}}
}, "Outputs": {"Name": {"Value": "shop"}}}`

// allowChangeEdits has pairs of an old and a new text of allowChangeTemplate.
var allowChangeEdits = map[string][]string{
	"code":        {"v1.zip", "v2.zip", "asset.v1", "asset.v2"},
	"codeBucket":  {`"assets"`, `"others"`},
	"memory":      {`"MemorySize": 128`, `"MemorySize": 256`},
	"level":       {`"info"`, `"debug"`},
	"color":       {`"blue"`, `"green"`},
	"tag":         {`"red"`, `"gold"`},
	"delay":       {`"DelaySeconds": 1`, `"DelaySeconds": 2`},
	"policy":      {`"DeletionPolicy": "Delete"`, `"DeletionPolicy": "Retain"`},
	"topicName":   {`"news"`, `"latest"`},
	"displayName": {`"News"`, `"Latest"`},
	"proxy":       {`"Proxy"`, `"Any"`},
	"bucketID":    {`"Files1"`, `"Files2"`},
	"newTopic":    {`"Resources": {`, `"Resources": {"New1": {"Type": "AWS::SNS::Topic", "Metadata": {"aws:cdk:path": "Shop/New/Resource"}},`},
	"grant":       {`"sqs:SendMessage"`, `"sqs:*"`},
	"trust":       {`"lambda.amazonaws.com"`, `["lambda.amazonaws.com", "ec2.amazonaws.com"]`},
	"description": {`"works"`, `"rests"`},
	"ingress":     {"10.0.0.0/16", "0.0.0.0/0"},
	"proxyID":     {`"Proxy1"`, `"Proxy2"`},
	"outputOfNew": {`"shop"`, `{"Ref": "New1"}`},
	"output":      {`"shop"`, `"store"`},
}

// Each exit code is the one that `cdk diff --template` of the CDK CLI 2.1152.0 has returned for the same edits, level and values.
func TestAllowChangeFailsADiffWhereTheCDKCLIDoes(t *testing.T) {
	t.Parallel()
	in := newInProcess(t, allowChangeTemplate)
	if text, code := in.execute("deploy", "--app", in.app, "--yes"); code != 0 {
		t.Fatalf("the first deploy exits with %d:\n%s", code, text)
	}

	for _, c := range allowChangeCases {
		template := allowChangeTemplate
		for name := range strings.FieldsSeq(c.edits) {
			template = strings.NewReplacer(allowChangeEdits[name]...).Replace(template)
		}
		in.write("App.json", template)

		args := []string{"diff", "--app", in.app, "--fail-on", c.level}
		for value := range strings.FieldsSeq(c.values) {
			args = append(args, "--allow-change", value)
		}
		text, code := in.execute(args...)

		if !strings.Contains(text, "Differences: ") {
			t.Errorf("%+v: the diff shows no differences:\n%s", c, text)
		}
		if code != c.exit {
			t.Errorf("%+v: the diff exits with %d:\n%s", c, code, text)
		}
	}
}

var allowChangeCases = []struct {
	edits, level, values string
	exit                 int
}{
	{"code", "any-change", "AWS::Lambda::Function#Code", 0},
	{"code", "any-change", "Shop/Worker#Code.S3Key", 0},
	{"code codeBucket", "any-change", "Shop/Worker#Code.S3Key", 1},
	{"code memory", "any-change", "AWS::Lambda::Function#Code", 1},
	{"code memory", "any-change", "Shop/Worker#Code Shop/Worker#MemorySize", 0},
	{"code memory", "any-change", "Shop/Worker#{Code,Memory*}", 0},
	{"code", "any-change", "Shop/Worker/Resource", 0},
	{"code", "any-change", "/Shop/Worker/", 0},
	{"code", "any-change", "Shop/Worker/**", 0},
	{"code", "any-change", "Worker", 1},
	{"code", "any-change", "Shop", 1},
	{"code", "any-change", "Shop/Worker1", 1},
	{"code", "any-change", "shop/worker", 1},
	{"code", "any-change", "Shop/W?rk[a-e]r", 0},
	{"code", "any-change", "Shop/@(Worker|Jobs)", 0},
	{"code", "any-change", "destructive=Shop/Worker", 1},
	{"level", "any-change", "Shop/Worker#Environment.Variables.LEVEL", 0},
	{"level color", "any-change", "Shop/Worker#Environment.Variables.LEVEL", 1},
	{"level color", "any-change", "Shop/Worker#Environment.*.*", 0},
	{"tag", "any-change", "**#Tags", 0},
	{"tag", "any-change", "**#Tags.0.Value", 0},
	{"tag delay", "any-change", "**#Tags", 1},
	{"delay policy", "any-change", "Shop/Jobs#*", 1},
	{"policy", "any-change", "Shop/Jobs", 0},
	{"proxy", "any-change", "Shop/Api/{proxy+}", 0},
	{"proxy", "any-change", "Shop/*", 1},
	{"newTopic", "any-change", "Shop/New", 0},
	{"newTopic", "any-change", "Shop/New#*", 1},
	{"output", "any-change", "**", 1},
	{"topicName", "destructive", "AWS::SNS::Topic", 0},
	{"topicName", "destructive", "AWS::SQS::*", 1},
	{"topicName displayName", "destructive", "Shop/News#TopicName", 0},
	{"topicName displayName", "destructive", "Shop/News#DisplayName", 1},
	{"topicName displayName", "any-change", "Shop/News#TopicName", 1},
	{"topicName", "destructive", "broadening,destructive=Shop/News", 0},
	{"topicName", "destructive", "any-change=Shop/News", 1},
	{"bucketID", "destructive", "Shop/Files", 0},
	{"bucketID topicName", "destructive", "Shop/Files", 1},
	{"grant", "broadening", "Shop/Worker/**", 0},
	{"grant", "broadening", "Shop/Worker", 1},
	{"grant", "broadening", "AWS::IAM::*", 0},
	{"grant", "broadening", "destructive=AWS::IAM::*", 1},
	{"grant", "broadening", "AWS::IAM::Policy#PolicyDocument", 0},
	{"grant trust", "broadening", "AWS::IAM::Role", 1},
	{"trust description", "broadening", "AWS::IAM::Role#AssumeRolePolicyDocument", 0},
	{"trust description", "broadening", "AWS::IAM::Role#Description", 1},
	{"ingress", "broadening", "Shop/Group#SecurityGroupIngress", 0},
	{"ingress grant", "broadening", "Shop/Group", 1},
	{"proxyID", "destructive", "Shop/Api/**", 0},
	{"proxyID", "destructive", "Shop/Api/**#*", 1},
	{"newTopic outputOfNew", "any-change", "Shop/New", 1},
}
