//go:build releasedata

package main

import "os"

// This file has the apps for what a release stores about deploys that don't go as planned: reuses, resources that are in use, and
// deploys that can't be rolled back.

// reuseReplacedResource leaves the journal of two failed deploys. The first has replaced a tracker. The second has failed after switching
// back to the original, which awaited its deletion.
func (u *user) reuseReplacedResource() {
	const deploy = "deploy --app apps/reused --yes --disable-validation --no-rollback --force-stateful-recreation"
	u.writeStack("reused", `"Tracker": `+tracker("original", "original"))
	u.run(deploy)

	for _, name := range []string{"replacement", "original"} {
		u.writeStack("reused", `"Tracker": `+tracker(name, name)+`, `+failingAfter("Tracker"))
		u.fail(deploy)
	}
}

// exhaustDelete removes a policy that another stack uses. The first deploy uses up the retries of the delete, and the second tries once.
func (u *user) exhaustDelete() {
	kept := `"App": ` + app("busy", `"created"`)
	u.writeStack("busy", kept+`, "Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"ManagedPolicyName": "busy",
		"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sqs:ListQueues", "Resource": "*"}]}}}`)
	u.run("deploy --app apps/busy --yes")
	u.writeStack("busy-user", `"Group": {"Type": "AWS::IAM::Group", "Properties": {"ManagedPolicyArns": ["arn:aws:iam::123456789012:policy/busy"]}}`)
	u.run("deploy --app apps/busy-user --yes")

	u.writeStack("busy", kept)
	for range 2 {
		expect(u.command("deploy --app apps/busy --yes"), exitPartial)
	}
}

// changeUnfinishedNested deploys a change of an unfinished resource, which only the plan of its nested stack finds. It then rolls the
// nested stack back to a deploy that has failed.
func (u *user) changeUnfinishedNested() {
	const deploy = "deploy --app apps/inner --yes --disable-validation"
	write := func(revision, inside, after string) {
		service := `"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": "web:` + revision + `"}}`
		u.writeStack("inner", `"App": `+app("inner", `"created"`)+`, "Nested": `+u.writeNested("inner", "App", service+inside)+after)
	}
	write("1", "", "")
	u.run(deploy)

	// A deploy that does not wait succeeds, although the update of the cancelled one is still unfinished.
	write("2", "", "")
	stop(u.beginSlowDeploy("inner", "Web", "--full-wait"), os.Interrupt)
	u.run(deploy + " --no-wait")
	write("3", "", "")
	u.run(deploy)

	write("4", ", "+failingAfter("Web"), "")
	u.fail(deploy + " --no-rollback")
	write("5", "", ", "+failingAfter("Nested"))
	u.fail(deploy)
	u.run("destroy --app apps/inner --yes")
}

// recreateAPIFunction recreates a function, so that the deployment of the API that calls it is replaced.
func (u *user) recreateAPIFunction() {
	u.writeStack("redeployed", `
		"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/handler",
			"Runtime": "python3.13", "Handler": "index.h", "Code": {"ZipFile": "def h(e, c): pass"}}},
		"Rest": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "orders"}},
		"Get": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": {"Ref": "Rest"}, "ResourceId": "root", "HttpMethod": "GET",
			"AuthorizationType": "NONE", "Integration": {"Type": "AWS_PROXY", "IntegrationHttpMethod": "POST",
				"Uri": {"Fn::Sub": "arn:aws:apigateway:us-east-1:lambda:path/2015-03-31/functions/${Handler.Arn}/invocations"}}}},
		"Snapshot": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": "Get", "Properties": {"RestApiId": {"Ref": "Rest"}}}`)
	u.run("deploy --app apps/redeployed --yes")
	u.run("deploy --app apps/redeployed --yes --recreate Handler")
	u.run("destroy --app apps/redeployed --yes")
}
