package synth

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestAStackIsNamedAfterItsTemplateFile(t *testing.T) {
	for path, want := range map[string]string{
		"/src/legacy.yaml":               "legacy",
		"/src/cdk.out/Web.template.json": "Web",
		"/src/my_shop/template.yml":      "my-shop",
		"/src/shop/packaged.yaml":        "shop",
		"/src/shop.prod.JSON":            "shop-prod",
	} {
		if got := defaultStackName(filepath.FromSlash(path)); got != want {
			t.Errorf("the stack of %s is named %q, want %q", path, got, want)
		}
	}
}

func TestOnlyLocalPathsNeedPackaging(t *testing.T) {
	const sam = `"Transform": ["AWS::Serverless-2016-10-31"], `
	resource := func(typeName, rest string) string {
		return `"Resources": {"R": {"Type": "` + typeName + `", ` + rest + `}}`
	}
	for sections, command := range map[string]string{
		resource("AWS::Lambda::Function", `"Properties": {"Code": "src/"}`):                                                            "aws cloudformation package",
		resource("AWS::Lambda::Function", `"Properties": {"Code": {"ZipFile": "src/"}}`):                                               "",
		resource("AWS::CloudFormation::Stack", `"Properties": {"TemplateURL": "child.yaml"}`):                                          "aws cloudformation package",
		resource("AWS::CloudFormation::Stack", `"Properties": {"TemplateURL": "https://b.s3.amazonaws.com/c"}`):                        "",
		resource("AWS::Glue::Job", `"Properties": {"Command": {"ScriptLocation": "job.py"}}`):                                          "aws cloudformation package",
		resource("AWS::AppSync::Resolver", `"Properties": {"Code": "export function request() {}"}`):                                   "",
		resource("AWS::SNS::Topic", `"Properties": {"Fn::Transform": {"Name": "AWS::Include", "Parameters": {"Location": "t.yaml"}}}`): "aws cloudformation package",
		sam + resource("AWS::Serverless::Function", `"Properties": {"CodeUri": "hello/"}`):                                             "sam package",
		sam + resource("AWS::Serverless::Function", `"Properties": {"CodeUri": "s3://b/k"}`):                                           "",
		sam + resource("AWS::Serverless::Function", `"Metadata": {"DockerContext": "."}`):                                              "sam package",
		sam + `"Globals": {"Function": {"CodeUri": "."}}`:                                                                              "sam package",
		`"Resources": []`: "",
	} {
		got := localPaths("t.yaml", []byte("{"+sections+"}"))
		if command == "" && len(got) > 0 || command != "" && (len(got) != 1 || !strings.Contains(got[0].Next, command)) {
			t.Errorf("%s has the errors %+v, want the command %q", sections, got, command)
		}
	}
}
