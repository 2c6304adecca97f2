package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

const (
	apiFunction = `"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/handler",
		"Runtime": "python3.13", "Handler": "index.h", "Code": {"ZipFile": "def h(e, c): pass"}}}`
	apiFunctionARN = `{"Fn::GetAtt": ["Handler", "Arn"]}`
	restAPI        = `"Rest": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "orders"}}`
)

func invocationURI(functionARN string) string {
	return `{"Fn::Join": ["", ["arn:aws:apigateway:us-east-1:lambda:path/2015-03-31/functions/", ` + functionARN + `, "/invocations"]]}`
}

// methodCalling returns the method Get.
func methodCalling(api, functionARN string) string {
	return `"Get": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": ` + api + `, "ResourceId": "root", "HttpMethod": "GET",
		"AuthorizationType": "NONE", "Integration": {"Type": "AWS_PROXY", "IntegrationHttpMethod": "POST", "Uri": ` + invocationURI(functionARN) + `}}}`
}

// stageAfter returns a deployment that depends on some resources, and its stage.
func stageAfter(api, dependsOn string) string {
	return `"Snapshot": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": [` + dependsOn + `], "Properties": {"RestApiId": ` + api + `}},
		"Stage": {"Type": "AWS::ApiGateway::Stage", "Properties": {"RestApiId": ` + api + `, "DeploymentId": {"Ref": "Snapshot"}, "StageName": "prod"}}`
}

// servedDeployment returns the live stage, which names its deployment. It checks that there is no other deployment.
func (p project) servedDeployment() string {
	p.Helper()
	if got := p.live("AWS::ApiGateway::Deployment"); len(got) != 1 {
		p.Fatalf("the live deployments are %q, want one", got)
	}
	return p.live("AWS::ApiGateway::Stage")[0]
}

func TestARecreatedFunctionGivesItsAPIANewDeployment(t *testing.T) {
	t.Parallel()
	nested := func(id, parameters, dependsOn string) string {
		return `"` + id + `": {"Type": "AWS::CloudFormation::Stack", "DependsOn": [` + dependsOn + `], "Metadata": {"aws:asset:path": "` + id + `.json"},
			"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/` + id + `", "Parameters": {` + parameters + `}}}`
	}
	const (
		version = `"Version": {"Type": "AWS::Lambda::Version", "Properties": {"FunctionName": {"Ref": "Handler"}}},
			"Alias": {"Type": "AWS::Lambda::Alias", "Properties": {"Name": "live", "FunctionName": {"Ref": "Handler"},
				"FunctionVersion": {"Fn::GetAtt": ["Version", "Version"]}}}`
		passed = `{"Parameters": {"V": {"Type": "String"}}, "Resources": {`
	)
	rest := refTo("Rest")
	apiFor := func(functionARN string) string {
		return restAPI + "," + methodCalling(rest, functionARN) + "," + stageAfter(rest, `"Get"`)
	}
	authorizer := `"Auth": {"Type": "AWS::ApiGateway::Authorizer", "Properties": {"RestApiId": ` + rest + `, "Name": "auth", "Type": "TOKEN",
		"IdentitySource": "method.request.header.Authorization", "AuthorizerUri": ` + invocationURI(apiFunctionARN) + `}}`
	document := `"Rest": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "orders",
		"Body": {"paths": {"/": {"get": {"x-amazon-apigateway-integration": {"uri": ` + invocationURI(apiFunctionARN) + `}}}}}}}`

	for name, c := range map[string]struct {
		resources      []string
		function, last string
	}{
		"a method":            {[]string{apiFunction, apiFor(apiFunctionARN)}, "Handler", "Stage"},
		"an alias":            {[]string{apiFunction, version, apiFor(refTo("Alias"))}, "Handler", "Stage"},
		"an authorizer":       {[]string{apiFunction, restAPI, authorizer, stageAfter(rest, `"Auth"`)}, "Handler", "Stage"},
		"an OpenAPI document": {[]string{apiFunction, document, stageAfter(rest, "")}, "Handler", "Stage"},
		"a nested function":   {[]string{nested("Code", "", ""), apiFor(`{"Fn::GetAtt": ["Code", "Outputs.Arn"]}`)}, "Code/Handler", "Stage"},
		"a nested API":        {[]string{apiFunction, nested("Api", `"V": `+apiFunctionARN, "")}, "Handler", "Api"},
		"nested methods and a nested stage": {
			[]string{restAPI, nested("Routes", `"V": `+rest, ""), nested("Stages", `"V": `+rest, `"Routes"`)}, "Routes/Handler", "Stages",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			p.Write("Code.json", `{"Resources": {`+apiFunction+`}, "Outputs": {"Arn": {"Value": `+apiFunctionARN+`}}}`)
			p.Write("Api.json", passed+apiFor(refTo("V"))+`}}`)
			p.Write("Routes.json", passed+apiFunction+","+methodCalling(refTo("V"), apiFunctionARN)+`}}`)
			p.Write("Stages.json", passed+stageAfter(refTo("V"), "")+`}}`)
			p.declare(c.resources...)
			p.does("deploy", 0)
			first := p.servedDeployment()

			p.declare(append(c.resources, failureAfter(c.last))...)
			p.does("deploy --recreate "+c.function, 1, "Boom")
			if got := p.servedDeployment(); got != first {
				t.Errorf("after the automatic rollback, the stage is %s, want %s", got, first)
			}
			p.does("deploy --no-rollback --recreate "+c.function, 1, "Boom")
			p.does("rollback line", 0)
			if got := p.servedDeployment(); got != first {
				t.Errorf("after a later rollback, the stage is %s, want %s", got, first)
			}

			p.declare(c.resources...)
			p.does("deploy --recreate "+c.function, 0)
			if p.servedDeployment() == first {
				t.Error("the stage still serves the deployment that calls the deleted function")
			}
			p.does("deploy", 0, "no changes")
		})
	}
}

func TestAFunctionThatLeftTheStateGivesItsAPIANewDeployment(t *testing.T) {
	t.Parallel()
	rest := refTo("Rest")
	api := []string{apiFunction, restAPI, methodCalling(rest, apiFunctionARN), stageAfter(rest, `"Get"`)}

	for name, lose := range map[string]func(p project){
		"by state rm": func(p project) { p.does("state rm line Handler", 0) },
		"in a deploy that failed before the method": func(p project) {
			early := strings.Replace(api[2], `"Get": {`, `"Get": {"DependsOn": "Boom", `, 1)
			p.declare(api[0], api[1], early, api[3], failureAfter("Handler"))
			p.does("deploy --no-rollback --recreate Handler", 1, "Boom")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			p.declare(api...)
			p.does("deploy", 0)
			first := p.servedDeployment()
			lose(p)

			p.declare(api...)
			p.does("deploy", 0)

			if p.servedDeployment() == first {
				t.Error("the stage still serves the deployment that calls the earlier function")
			}
		})
	}
}

func TestAnAPIGetsANewDeploymentOnlyIfItsRoutesChange(t *testing.T) {
	t.Parallel()
	rest := refTo("Rest")
	method := methodCalling(rest, apiFunctionARN)
	ordered := strings.Join([]string{apiFunction, restAPI, method, stageAfter(rest, `"Get"`)}, ",")
	unordered := strings.Join([]string{apiFunction, restAPI, method, stageAfter(rest, "")}, ",")
	withOther := ordered + "," + strings.Replace(apiFunction, `"Handler": {`, `"Other": {`, 1)
	renamed := strings.NewReplacer(`"Handler": {`, `"Renamed": {`, `["Handler",`, `["Renamed",`).Replace(ordered)

	for name, c := range map[string]struct {
		before, after, flags string
		keeps                bool
	}{
		"the template names another function":         {ordered, renamed, "", false},
		"the deployment does not wait for the method": {unordered, unordered, "--recreate Handler", false},
		"the API does not call the function":          {withOther, withOther, "--recreate Other", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			p.declare(c.before)
			p.does("deploy", 0)
			first := p.servedDeployment()

			p.declare(c.after)
			p.does("deploy "+c.flags, 0)

			if kept := p.servedDeployment() == first; kept != c.keeps {
				t.Errorf("the stage has kept its deployment: %t, want %t", kept, c.keeps)
			}
		})
	}
}

func TestAFunctionOfAnotherStackGivesItsAPIANewDeployment(t *testing.T) {
	t.Parallel()
	rest := refTo("Rest")
	output := `{"Fn::GetStackOutput": {"StackName": "code", "OutputName": "Arn"}}`
	p := newProject(t)
	p.Write("code.template.json", `{"Resources": {`+apiFunction+`}, "Outputs": {"Arn": {"Value": `+apiFunctionARN+`}}}`)
	p.declare(restAPI, methodCalling(rest, output), stageAfter(rest, `"Get"`))
	p.Write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "code", Template: "code.template.json"}, testfiles.Stack{ID: "line", Template: "line.template.json"},
	))
	p.does("deploy --all", 0)
	first := p.servedDeployment()

	p.does("deploy --all --recreate code/Handler", 0)
	if p.servedDeployment() == first {
		t.Error("after a deploy of both stacks, the stage still serves its first deployment")
	}
	p.does("deploy --all", 0, "no changes")
}

func TestTheNextDeployServesTheRoutesOfAStoppedOne(t *testing.T) {
	t.Parallel()
	rest := refTo("Rest")
	open := methodCalling(rest, apiFunctionARN)
	closed := strings.Replace(open, "NONE", "AWS_IAM", 1)

	for name, c := range map[string]struct {
		flags, rollback, then string
		keeps                 bool
	}{
		"without a rollback":          {" --no-rollback", "", closed, false},
		"after an automatic rollback": {"", "", open, true},
		"after a later rollback":      {" --no-rollback", "rollback line", open, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			p.declare(apiFunction, restAPI, open, stageAfter(rest, `"Get"`))
			p.does("deploy", 0)
			first := p.servedDeployment()
			p.declare(apiFunction, restAPI, closed, failureAfter("Get"), stageAfter(rest, `"Get", "Boom"`))
			p.does("deploy"+c.flags, 1, "Boom")
			if c.rollback != "" {
				p.does(c.rollback, 0)
			}

			p.declare(apiFunction, restAPI, c.then, stageAfter(rest, `"Get"`))
			p.does("deploy", 0)

			if kept := p.servedDeployment() == first; kept != c.keeps {
				t.Errorf("the stage has kept its deployment: %t, want %t", kept, c.keeps)
			}
			p.does("deploy", 0, "no changes")
		})
	}
}

func TestRoutesOfANestedStackThatComeTooLateAreServedByASecondDeploy(t *testing.T) {
	t.Parallel()
	rest := refTo("Rest")
	method := methodCalling(refTo("V"), apiFunctionARN)
	write := func(p project, resources string) {
		p.Write("Routes.json", `{"Parameters": {"V": {"Type": "String"}}, "Resources": {`+resources+`}}`)
	}
	nested := func(version string) string {
		return `"Routes": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "Routes.json"},
			"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/` + version + `", "Parameters": {"V": ` + rest + `}}}`
	}

	for name, c := range map[string]struct{ routes, dependsOn, stack string }{
		"the deployment does not wait": {apiFunction + "," + strings.Replace(method, "NONE", "AWS_IAM", 1), "", nested("2")},
		"a method is removed":          {apiFunction, `"Routes"`, nested("2")},
		"the stack is removed":         {apiFunction, "", apiFunction},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t)
			write(p, apiFunction+","+method)
			p.declare(restAPI, nested("1"), stageAfter(rest, `"Routes"`))
			p.does("deploy", 0)
			first := p.servedDeployment()

			write(p, c.routes)
			p.declare(restAPI, c.stack, stageAfter(rest, c.dependsOn))
			p.does("deploy", 2, "the API does not serve the change of Get")
			p.does("deploy", 0)

			if p.servedDeployment() == first {
				t.Error("the stage still serves its first deployment")
			}
			p.does("deploy", 0, "no changes")
		})
	}
}
