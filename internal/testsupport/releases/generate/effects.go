//go:build releasedata

package main

import (
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// This file has the apps for changes that take effect late or not at all, and for the checks of a write.

const exitPartial = 2

// service returns the template JSON of a service whose tasks use the queue with a logical ID.
func service(queue string) string {
	return `"` + queue + `": {"Type": "AWS::SQS::Queue"},
		"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"ContainerDefinitions": [
			{"Name": "app", "Image": "shop", "Environment": [{"Name": "QUEUE", "Value": {"Ref": "` + queue + `"}}]}]}},
		"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}}`
}

// postponeDeletes leaves the consented delete of a queue, and that of a policy, postponed for a service that no run has seen stable.
func (s standalone) postponeDeletes() {
	policy := `"Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"PolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sqs:ListQueues", "Resource": "*"}]}}}`
	s.declare(service("Old"))
	s.run(s.line("deploy"))

	// This plan reads the service as stable.
	s.declare(service("Old"), policy)
	s.run(s.line("deploy --full-wait"))

	s.declare(service("New"))
	expect(s.command(s.line("deploy --no-wait"+consenting)), exitPartial)
}

// changeFailingService leaves the journal of a failed deploy that has changed a service whose tasks were failing.
func (s standalone) changeFailingService() {
	s.takeName()
	s.declare(service("Old"))
	s.run(s.line("deploy --no-wait"))

	s.declare(service("New"), failingAfter("Web"))
	failing := reporting{read: func(req provider.Request, found *provider.Snapshot) {
		found.Unstable = req.Type == "AWS::ECS::Service"
		found.Failing = found.Unstable
	}}
	s.runWith(failing, "deploy --yes --disable-validation --no-wait"+consenting, 1)
	s.declare(service("New"))
}

// updateStoppedInstance leaves the journal of a failed deploy that has updated a stopped instance.
func (s standalone) updateStoppedInstance() {
	instance := func(size string) string {
		return `"Instance": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "ami-0123456789abcdef0", "InstanceType": "t3.` + size + `"}}`
	}
	s.takeName()
	s.declare(instance("micro"))
	s.run(s.line("deploy"))

	s.declare(instance("small"), failingAfter("Instance"))
	stopped := reporting{read: func(_ provider.Request, found *provider.Snapshot) { found.Stopped = true }}
	s.runWith(stopped, "deploy --yes --disable-validation --no-rollback"+consenting, 1)
}

// updateWithoutEffect deploys an update that is not in force.
func (s standalone) updateWithoutEffect() {
	s.declare(`"App": ` + app("ineffective", `"first"`))
	s.run(s.line("deploy"))

	s.declare(`"App": ` + app("ineffective", `"second"`))
	ineffective := reporting{written: func(_ provider.Request, p *provider.Progress) {
		p.NotInForce = &provider.NotInForce{Properties: []string{"Description"}, Reason: "a read still returns the previous value"}
	}}
	s.runWith(ineffective, "deploy --yes", exitPartial)
}

// leaveOutdatedOutput deploys an output whose attribute the handler does not return. The sandbox would make up a value for it.
func (u *user) leaveOutdatedOutput() {
	write := func(size, output string) {
		u.writeAssembly("apps/unresolved", []stack{{name: "unresolved", template: `{"Resources": {"Silent": ` + customResource(size) + `},
			"Outputs": {"Token": {"Value": ` + output + `}}}`}})
	}
	write("small", `"none"`)
	u.run("deploy --app apps/unresolved --yes")

	write("large", `{"Fn::GetAtt": ["Silent", "Token"]}`)
	expect(u.command("deploy --app apps/unresolved --yes"), exitPartial)
	write("large", `"corrected"`)
}

// addRoute adds a route to an API without a new deployment, so that the deployment is replaced. The next commit adds another route.
func (s standalone) addRoute() {
	resources := []string{
		`"Rest": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "routes"}}`,
		`"Snapshot": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": "GET", "Properties": {"RestApiId": {"Ref": "Rest"}}}`,
		`"Stage": {"Type": "AWS::ApiGateway::Stage", "Properties": {"RestApiId": {"Ref": "Rest"}, "DeploymentId": {"Ref": "Snapshot"}, "StageName": "prod"}}`,
	}
	add := func(method string) {
		resources = append(resources, `"`+method+`": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": {"Ref": "Rest"},
			"ResourceId": "root", "HttpMethod": "`+method+`", "AuthorizationType": "NONE", "Integration": {"Type": "MOCK"}}}`)
		s.declare(resources...)
	}
	add("GET")
	s.run(s.line("deploy"))
	add("PUT")
	s.run(s.line("deploy"))
	add("POST")
}

// shareLinks removes one of two declarations of a membership. A nested stack writes a shared setting.
func (s standalone) shareLinks() {
	const notifications = `"Notifications": {"Type": "Custom::S3BucketNotifications",
		"Properties": {"ServiceToken": "` + handlerTopic + `", "BucketName": "imported", "Managed": false, "NotificationConfiguration": {}}}`
	kept := []string{
		`"Group": {"Type": "AWS::IAM::Group"}`, `"User": {"Type": "AWS::IAM::User", "Properties": {"Groups": [{"Ref": "Group"}]}}`,
		`"Nested": ` + s.writeNested(s.name, "Group", notifications),
	}
	s.declare(append(kept, `"Member": {"Type": "AWS::IAM::UserToGroupAddition", "Properties": {"GroupName": {"Ref": "Group"}, "Users": [{"Ref": "User"}]}}`)...)
	s.run(s.line("deploy"))

	s.declare(kept...)
	s.run(s.line("deploy"))
	s.run(s.line("destroy --exclusively"))
}

// guardWrites rebuilds an index, removes a setting that keeps its value, and puts a policy on an existing queue.
func (s standalone) guardWrites() {
	indexed := func(projection, more string) string {
		return `"Table": ` + table("id", "", more+`"GlobalSecondaryIndexes": [{"IndexName": "byId",
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "Projection": {"ProjectionType": "`+projection+`"}}], `)
	}
	const queue = `"Queue": {"Type": "AWS::SQS::Queue"}`
	s.declare(queue, indexed("KEYS_ONLY", `"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": true}, `))
	s.run(s.line("deploy"))

	s.declare(queue, indexed("ALL", ""), `"Policy": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": [{"Ref": "Queue"}],
		"PolicyDocument": {"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "sqs:PurgeQueue", "Resource": "*"}]}}}`)
	s.run(s.line("deploy --force-stateful-recreation"))
}

// restrictLinks deploys an asset that may have no symbolic link to the outside.
func (s standalone) restrictLinks() {
	const dir = "apps/restricted"
	s.writeAssembly(dir, []stack{{
		name: s.name, dependencies: []string{"site.assets"}, template: `{"Resources": {"App": ` + app("restricted", `"site.zip"`) + `}}`,
	}}, "site.assets")
	s.write("project/"+dir+"/site.assets.json", `{"version": "56.0.0",
		"files": {"site": {"source": {"path": "asset.site", "packaging": "zip", "symlinks": "FOLLOW_INTERNAL_REJECT_EXTERNAL"},
			"destinations": {"d": {"bucketName": "`+assetBucket+`", "objectKey": "site.zip"}}}}}`)
	s.write("project/"+dir+"/asset.site/index.html", "<html></html>")
	s.run(s.line("deploy"))
}

// revertMove rolls out a version that moves a secret to another stack, and reverts it.
func (s standalone) revertMove() {
	const dir = "apps/returning"
	s.write("project/"+dir+"/environments.json", toJSON(map[string]any{"home": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region}}))
	s.write("project/"+dir+"/flow.yaml", "environments: {home: {services: {left: {}, right: {}}}}\n"+
		"steps: [{type: com.slipway.steps.deploy, environment: home, options: {allowChange: [stateful=left/Unused]}}]\n")
	rollOut := func(left, right string) {
		s.writeAssembly(dir, []stack{
			{name: "left", template: `{"Resources": {"App": ` + app("left", `"created"`) + left + `}}`},
			{name: "right", template: `{"Resources": {"App": ` + app("right", `"created"`) + right + `}}`},
		})
		s.atCommit().run("rollout run " + dir + "/flow.yaml --app " + dir + " --environments " + dir + "/environments.json")
	}
	moved := `, "Secret": ` + secret("returning", `"SecretString": "test"`)

	rollOut(moved, "")
	s.write("project/"+dir+"/slipway.moves.json", `{"version": 2, "moves": [{"from": "left.Secret", "to": "right.Secret"}]}`)
	rollOut("", moved)
	s.run("rollout revert home")
}
