//go:build releasedata

package main

import (
	"cmp"
	"fmt"
	"math/rand"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
)

// stack is a stack of the cloud assembly.
type stack struct {
	name, template string
	// environment is "account/region". It is empty for a stack that is environment-agnostic.
	environment  string
	dependencies []string
}

// slowType is the type of the resource that Cloud Control is creating when a deploy is interrupted.
const slowType = "AWS::CodeDeploy::Application"

// handlerTopic is the service token of all custom resources.
const handlerTopic = "arn:aws:sns:us-east-1:123456789012:handler"

const size = `"Size": {"Type": "String", "Default": "small"}`

// ifLarge gives a stack the conditions with which it has other resources or outputs if its Size is "large".
const ifLarge = `"Parameters": {` + size + `},
	"Conditions": {"Large": {"Fn::Equals": [{"Ref": "Size"}, "large"]}, "Small": {"Fn::Not": [{"Condition": "Large"}]}}`

// app returns the template JSON of a resource with a name and a description. Slipway has no code of its own for this resource type, so it
// uses Cloud Control. In every mode of the generator, the sandbox (Slipway's simulated AWS) serves the Cloud Control requests.
func app(name, description string) string {
	return fmt.Sprintf(`{"Type": "AWS::AppConfig::Application", "Properties": {"Name": %q, "Description": %s}}`, name, description)
}

// stacks returns the test app's stacks for the given mode. See deployStacks for the commands that are run on each stack.
func stacks(mode releases.Mode) []stack {
	const (
		password = `"Password": {"Type": "String", "NoEcho": true}`
		partner  = releases.PartnerAccount + "/us-east-1"
	)
	// The second resource fails, because the stack "network" already has a tracker with the same name.
	failing := `{"Resources": {"First": ` + app("first", `"created"`) + `,
		"Second": {"Type": "AWS::Location::Tracker", "DependsOn": "First", "Properties": {"TrackerName": "taken"}}}}`
	sized := func(name string) string {
		return `{"Parameters": {` + size + `}, "Resources": {"App": ` + app(name, `{"Ref": "Size"}`) + `}}`
	}
	// The stack "interrupted" has a macro, and one slow resource for each kind of provider. With --local it has no macro, and its only slow
	// resource is a database, which the sandbox takes minutes to create.
	//
	// The resource Slow depends on Second, which depends on First. A --direct deploy is therefore killed partway through creates that run
	// one after another. On a control plane, Slow depends on First instead, so that the first wave (batch of operations) ends early.
	after := `"DependsOn": "Second"`
	if mode == releases.ControlPlane {
		after = `"DependsOn": "First"`
	}
	transform := `"Transform": "Unchanged", `
	slow := `{"Type": "` + slowType + `", ` + after + `},
		"Stream": {"Type": "AWS::Kinesis::Stream", "DeletionPolicy": "Delete"},
		"Custom": {"Type": "Custom::Slow", "Properties": {"ServiceToken": "` + handlerTopic + `"}}`
	if mode == releases.Local {
		transform = ""
		slow = `{"Type": "AWS::RDS::DBInstance", ` + after + `, "DeletionPolicy": "Delete", "Properties": {"Engine": "postgres",
			"DBInstanceClass": "db.t4g.micro", "AllocatedStorage": "20", "MasterUsername": "owner", "ManageMasterUserPassword": true}}`
	}
	list := []stack{
		{name: "network", template: `{"Parameters": {` + size + `}, "Resources": {"App": ` + app("network", `{"Ref": "Size"}`) + `,
			"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "taken"}}},
			"Outputs": {"Id": {"Value": {"Ref": "App"}, "Export": {"Name": "network-id"}}}}`},
		{name: "web", dependencies: []string{"network"}, template: `{"Parameters": {` + password + `}, "Resources": {
			"Imported": ` + app("web", `{"Fn::ImportValue": "network-id"}`) + `,
			"Secret": ` + app("web-secret", `{"Ref": "Password"}`) + `,
			"Resolved": ` + app("web-image", `"{{resolve:ssm:`+imageParameter+`}}"`) + `,
			"Worker": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "worker.template.json"},
				"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/worker.json", "Parameters": {"Size": "nested"}}}}}`},
		{name: "europe", environment: "unknown-account/eu-west-1", template: sized("europe")},
		{name: "partner", environment: partner, template: `{"Parameters": {` + password + `},
			"Resources": {"App": ` + app("partner", `{"Ref": "Password"}`) + `},
			"Outputs": {"Id": {"Value": {"Ref": "App"}, "Export": {"Name": "partner-id"}}}}`},
		// In the test data of release 0.2.0, the second resource imports the export network-id from another account. Later releases reject
		// cross-account imports.
		{name: "partner-web", environment: partner, dependencies: []string{"partner", "network"}, template: `{"Resources": {
			"Own": ` + app("partner-web", `{"Fn::ImportValue": "partner-id"}`) + `,
			"Foreign": ` + app("partner-network", `"none"`) + `}}`},
		{name: "failed", template: failing},
		{name: "rolled-back", template: failing},
		{name: "retained", dependencies: []string{"retained.assets"}, template: `{"Resources": {"App": {"Type": "AWS::AppConfig::Application",
			"DeletionPolicy": "Retain", "Metadata": {"Page": "retained.html"}, "Properties": {"Name": "retained"}}}}`},
		{name: "planned", template: sized("planned")},
		{name: "service", template: `{"Parameters": {` + password + `}, "Resources": {"App": ` + app("service", `{"Ref": "Password"}`) + `}}`},
		{name: "interrupted", template: `{` + transform + `"Parameters": {` + password + `}, "Resources": {
			"First": ` + app("interrupted-first", `"created"`) + `, "Slow": ` + slow + `,
			"Second": ` + app("interrupted-second", `{"Ref": "First"}`) + `,
			"Last": {"Type": "AWS::AppConfig::Application", "DependsOn": ["Slow", "Second"],
				"Properties": {"Name": "interrupted-last", "Description": {"Ref": "Password"}}}}}`},
	}
	list = append(list,
		stack{name: "claimant", template: `{` + ifLarge + `, "Resources": {"App": ` + app("claimant", `{"Ref": "Size"}`) + `,
			"Failing": {"Type": "AWS::Location::Tracker", "Condition": "Large", "DependsOn": "App", "Properties": {"TrackerName": "taken"}}},
			"Outputs": {"Id": {"Condition": "Small", "Value": {"Ref": "App"}, "Export": {"Name": "claimed"}}}}`},
		stack{name: "importer", template: `{"Resources": {"App": ` + app("importer", `{"Fn::ImportValue": "claimed"}`) + `}}`},
		stack{name: "shop-pr-1", template: `{"Resources": {
			"App": {"Type": "AWS::AppConfig::Application", "DeletionPolicy": "Retain", "Properties": {"Name": "shop-pr-1"}}}}`},
		stack{name: "versioned", template: `{` + ifLarge + `, "Resources": {
			"App": ` + app("versioned", `{"Ref": "Size"}`) + `, "Resolved": ` + app("versioned-image", `"{{resolve:ssm:`+imageParameter+`}}"`) + `,
			"Kept": {"Type": "AWS::AppConfig::Application", "Condition": "Large", "DeletionPolicy": "Retain", "Properties": {"Name": "kept"}}}}`},
	)
	if mode == releases.Local {
		list = append(list, stack{name: "own-stack", template: sized("own-stack")})
	} else {
		list = append(list, stack{name: "sealed", template: `{` + ifLarge + `, "Resources": {
			"` + fakeaws.SecretResource + `": {"Type": "Custom::Token", "Properties": {"ServiceToken": "` + handlerTopic + `"}},
			"App": ` + app("sealed", `{"Fn::If": ["Large", {"Fn::GetAtt": ["`+fakeaws.SecretResource+`", "Token"]}, "none"]}`) + `}}`})
	}
	if mode == releases.Direct {
		list = append(list, stack{name: "prefixed", template: sized("prefixed")}, stack{name: "exported", template: sized("exported")})
	} else {
		list = append(list, stack{name: "packaged", dependencies: []string{"packaged.assets"}, template: sized("packaged")})
	}
	if mode == releases.ControlPlane {
		list = append(list, stack{name: "migrated", template: migratedTemplate("migrated")}, stack{name: "migrating", template: migratedTemplate("migrating")})
		// The plan of the stack "reviewed" has a warning, because the repository of its image can't be checked.
		list = append(list, stack{name: "throttled", template: sized("throttled")})
		list = append(list, stack{name: "reviewed", dependencies: []string{"packaged.assets"}, template: `{"Resources": {
			"Worker": {"Type": "AWS::CloudFormation::Stack", "Properties": {"Parameters": {"Size": "fetched"},
				"TemplateURL": "https://` + assetBucket + `.s3.us-east-1.amazonaws.com/` + fetchedKey + `"}}}}`})
		list = append(list,
			stack{name: "rotated", template: `{"Parameters": {"Length": {"Type": "Number"}}, "Resources": {
				"Secret": ` + secret("rotated", `"GenerateSecretString": {"PasswordLength": {"Ref": "Length"}}`) + `}}`},
			stack{name: "tidy", template: `{"Resources": {"App": ` + app("tidy", `"created"`) + `}}`},
			stack{name: "leader", template: `{"Parameters": {` + size + `}, "Resources": {
				"Leader": {"Type": "Custom::Slow", "Properties": {"ServiceToken": "` + handlerTopic + `", "Size": {"Ref": "Size"}}}}}`},
			stack{name: "follower", dependencies: []string{"leader"}, template: sized("follower")},
			stack{name: "bulky", dependencies: []string{"bulky.assets"}, template: sized("bulky")},
		)
	}
	return append(list, markedStacks(mode)...)
}

// imageParameter is the public SSM parameter for an Amazon Linux AMI. The sandbox (Slipway's simulated AWS) has this parameter built in.
const imageParameter = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64"

// migratedTemplate returns the template of a stack that CloudFormation has deployed. A property of its only resource refers to
// AWS::StackId.
func migratedTemplate(name string) string {
	return `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "DeletionPolicy": "Retain",
		"Properties": {"TrackerName": "` + name + `", "Description": {"Ref": "AWS::StackId"}}}}}`
}

// writeAssembly writes the templates and the manifest of a cloud assembly. manifests are the IDs of its asset manifests.
func (u *user) writeAssembly(dir string, list []stack, manifests ...string) {
	type artifact struct {
		Type         string            `json:"type"`
		Environment  string            `json:"environment,omitempty"`
		Dependencies []string          `json:"dependencies,omitempty"`
		Properties   map[string]string `json:"properties"`
	}
	artifacts := map[string]artifact{}
	for _, id := range manifests {
		artifacts[id] = artifact{Type: "cdk:asset-manifest", Properties: map[string]string{"file": id + ".json"}}
	}
	for _, s := range list {
		u.write("project/"+dir+"/"+s.name+".template.json", s.template)
		artifacts[s.name] = artifact{
			Type: "aws:cloudformation:stack", Environment: "aws://" + cmp.Or(s.environment, "unknown-account/unknown-region"),
			Dependencies: s.dependencies, Properties: map[string]string{"templateFile": s.name + ".template.json"},
		}
	}
	u.write("project/"+dir+"/manifest.json", toJSON(map[string]any{"version": "48.0.0", "artifacts": artifacts}))
}

// writeApp writes the cloud assembly, cdk.json and the files of the rollout.
func (u *user) writeApp() {
	manifests := []string{"packaged.assets", "retained.assets"}
	if u.mode == releases.ControlPlane {
		manifests = append(manifests, "bulky.assets")
		u.writeLargeAsset()
	}
	u.writeAssembly("cdk.out", stacks(u.mode), manifests...)
	u.write("project/cdk.out/worker.template.json",
		`{"Parameters": {"Size": {"Type": "String"}}, "Resources": {"App": `+app("worker", `{"Ref": "Size"}`)+`}}`)
	u.writeAssets()
	u.write("project/cdk.json", `{"app": "cdk.out", "context": {"slipway": {"stateBucket": "`+fakeplane.StateBucket+`"}}}`)
	u.writeRollout()
}

// writeAssets writes two file assets and a container image. The image is a tarball asset, which needs no Docker.
func (u *user) writeAssets() {
	u.write("project/cdk.out/packaged.assets.json", `{"version": "48.0.0",
		"files": {"page": {"source": {"path": "asset.page.html", "packaging": "file"},
			"destinations": {"d": {"bucketName": "`+assetBucket+`", "objectKey": "page.html"}}}},
		"dockerImages": {"server": {"source": {"executable": ["sh", "-c",
			"docker load -i \"$1\" | tail -n 1 | sed \"s/Loaded image[^:]*: //g\"", "cdk-tarball-image-asset", "asset.server.tar"]},
			"destinations": {"d": {"repositoryName": "images", "imageTag": "server"}}}}}`)
	u.write("project/cdk.out/retained.assets.json", `{"version": "48.0.0",
		"files": {"retained": {"source": {"path": "asset.page.html", "packaging": "file"},
			"destinations": {"d": {"bucketName": "`+assetBucket+`", "objectKey": "retained.html"}}}}}`)
	u.write("project/cdk.out/asset.page.html", "<html></html>")
	image := must(random.Image(64, 1, random.WithSource(rand.NewSource(1))))
	check(tarball.WriteToFile(u.path("project/cdk.out/asset.server.tar"), must(name.NewTag("server:latest")), image))
}

// writeLargeAsset writes the asset of the stack "bulky".
func (u *user) writeLargeAsset() {
	u.write("project/cdk.out/bulky.assets.json", `{"version": "48.0.0",
		"files": {"large": {"source": {"path": "asset.large.txt", "packaging": "file"},
			"destinations": {"d": {"bucketName": "`+assetBucket+`", "objectKey": "large.txt"}}}}}`)
	u.write("project/cdk.out/asset.large.txt", strings.Repeat("x", releases.LargeAssetSize))
}

// writeRollout writes a flow (the file of a rollout's steps). The flow deploys the stack "service" to staging and, after two approvals, to
// production. On a control plane, it begins with a step whose prune waits for the end of the rollout.
func (u *user) writeRollout() {
	var home, prune string
	if u.mode == releases.ControlPlane {
		home = "\n  home: {services: {tidy: {}}}"
		prune = "\n  - {type: com.slipway.steps.deploy, environment: home, options: {group: shop, prune: true}}"
	}
	u.write("project/flow.yaml", `environments:`+home+`
  staging: {services: {service: {}}}
  production: {services: {service: {}}}
steps:`+prune+`
  - type: com.gitlab.cd.steps.stage
    name: staging
    steps: [{type: com.slipway.steps.deploy, environment: staging}]
  - {type: com.gitlab.cd.steps.approval, reason: Did the tests pass?}
  - {type: com.gitlab.cd.steps.approval, reason: Deploy to production?}
  - type: com.gitlab.cd.steps.stage
    name: production
    steps: [{type: com.slipway.steps.deploy, environment: production}]
`)
	environment := func(account, region string) map[string]any {
		e := map[string]any{"account": account, "region": region, "parameters": map[string]string{"Password": releases.Password}}
		if u.mode != releases.Local {
			e["role"] = releases.Role(account)
		}
		return e
	}
	u.write("project/environments.json", toJSON(map[string]any{
		"staging": environment(releases.StagingAccount, "eu-west-1"), "production": environment(releases.PartnerAccount, "eu-central-1"),
		"home": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region},
	}))
}

// lookUp synthesizes a second CDK app. The app asks for a lookup of a parameter on every synthesis, until the result is in its
// context. It also counts how many times it is run.
func (u *user) lookUp() {
	u.write("project/lookup/cdk.json", `{"app": "sh app.sh", "build": "touch built", "output": "assembly"}`)
	u.write("project/lookup/app.sh", `echo run >>runs
case $CDK_CONTEXT_JSON in
*ami-0123*) missing= ;;
*) missing='{"key": "ssm:image", "provider": "ssm",
	"props": {"account": "`+fakeaws.Account+`", "region": "us-east-1", "parameterName": "`+imageParameter+`"}}' ;;
esac
mkdir -p "$CDK_OUTDIR"
echo '{"Resources": {}}' >"$CDK_OUTDIR/empty.json"
echo '{"version": "48.0.0", "missing": ['"$missing"'],
	"artifacts": {"empty": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "empty.json"}}}}' >"$CDK_OUTDIR/manifest.json"
`)
	synth := u.command("synth")
	synth.Dir = u.path("project/lookup")
	expect(synth, 0)
}
