//go:build emulators

package endtoend

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	cwprovider "github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
)

// This file continues the test of teams with a team whose app has a Stage for each account, and a stack in a second region.

const (
	edgeRegion = "us-east-1"
	asShop     = " --profile slipway-shop-team"
	onShop     = " --app shop" + asShop
	asApprover = " --profile slipway-approvers"
)

// printed checks that the latest command has printed some texts, however it has wrapped them.
func (c *company) printed(texts ...string) {
	c.t.Helper()
	for _, text := range texts {
		if !strings.Contains(c.unwrapped(), text) {
			c.t.Errorf("the output lacks %q:\n%s", text, c.Output)
		}
	}
}

func (c *company) unwrapped() string { return strings.Join(strings.Fields(c.Output), " ") }

func (c *company) says(code int, command string, texts ...string) {
	c.t.Helper()
	if got := c.Try(command); got != code {
		c.t.Fatalf("%s has exited with %d, want %d:\n%s", command, got, code, c.Output)
	}
	c.printed(texts...)
}

// advised returns the first command of a kind that the latest one has advised.
func (c *company) advised(command string) string {
	c.t.Helper()
	found := regexp.MustCompile("`(slipway " + command + " [^`]*)`").FindStringSubmatch(c.unwrapped())
	if found == nil {
		c.t.Fatalf("the output does not advise %s:\n%s", command, c.Output)
	}
	return found[1]
}

// replacesTheTeams edits only the file. The new team has an execution role of its own.
func (c *company) replacesTheTeams() {
	file := filepath.Join(c.Dir, "teams.yaml")
	head, teams, _ := strings.Cut(c.read(file), "\nteams:\n")
	head = strings.Replace(head, "profile: control", "profile: control, alarmEmail: ops@example.com", 1) + "\nteams:\n"
	const shop = "  shop: {prefixes: [Dev-Shop, Prod-Shop], regions: " + edgeRegion + ", github: _acme/shop, approveInGitHub: true, " +
		"executionPolicy: arn:aws:iam::aws:policy/AdministratorAccess}\n"

	c.write(file, head+shop)
	c.says(1, "slipway setup teams.yaml --yes", "is not in the file, but still has stacks")
	c.write(file, strings.Replace(head, "profile: prod", "profile: dev", 1)+teams)
	c.says(1, "slipway setup teams.yaml --yes", "the profile dev belongs to account "+c.dev)

	// One team takes over the stacks of the two others.
	c.write(file, head+shop+"  rest: {prefixes: [web-, Orders]}\n")
	c.says(0, "slipway setup teams.yaml --yes", "remove setup: web in production", "create role slipway-execution-slipway.shop", "The set-up is complete")
	c.addProfile("shop-team")

	role := succeeds(iam.NewFromConfig(c.configOf(c.dev)).GetRole(c.t.Context(), &iam.GetRoleInput{RoleName: new(descriptor.ReadOnlyRole)}))(c.t)
	if trust := *role.Role.AssumeRolePolicyDocument; strings.Contains(trust, "web-team") {
		c.t.Errorf("a removed team is still a reader: %s", trust)
	}
	c.says(0, "slipway state pull SlipwayControlPlane --direct | grep --count ':slipway-alarms'")
	c.standInForSubjects(map[string]string{"shop-deploy": "shop:ref:refs/heads/main", "shop-approve": "shop:environment:slipway-approval"})
}

func (c *company) addProfile(role string) {
	for _, setting := range []string{"role_arn " + c.roleARN(role), "source_profile control", "region " + guideRegion} {
		c.Run("aws configure set " + setting + " --profile slipway-" + role)
	}
}

// synthShop writes the app, and returns the templates by the names of the stacks.
func (c *company) synthShop(version string) map[string]string {
	templates := map[string]string{}
	app := map[string][]testfiles.Stack{}
	for stage, account := range map[string]string{"Dev": c.dev, "Prod": c.prod} {
		for id, region := range map[string]string{"ShopApi": guideRegion, "ShopEdge": edgeRegion} {
			name := stage + "-" + id
			templates[name] = fmt.Sprintf(`{"Outputs": {"Version": {"Value": %q}},
				"Resources": {"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": %q, "Type": "String", "Value": %[1]q}}}}`, version, name)
			app[stage] = append(app[stage], testfiles.Stack{ID: id, Account: account, Region: region})
		}
	}
	testfiles.WriteStages(c.t, filepath.Join(c.Dir, "shop"), app, templates)
	return templates
}

func (c *company) inRegion(account, region string) aws.Config {
	cfg := c.configOf(account)
	cfg.Region = region
	return cfg
}

func (c *company) productionHas(version string) {
	c.t.Helper()
	out := succeeds(ssm.NewFromConfig(c.inRegion(c.prod, edgeRegion)).GetParameter(c.t.Context(), &ssm.GetParameterInput{Name: new("Prod-ShopEdge")}))(c.t)
	if *out.Parameter.Value != version {
		c.t.Errorf("production has version %s, want %s", *out.Parameter.Value, version)
	}
}

func (c *company) migratesAStage() {
	templates := c.synthShop("first")
	for name, region := range map[string]string{"Dev-ShopApi": guideRegion, "Dev-ShopEdge": edgeRegion} {
		input := &cloudformation.CreateStackInput{StackName: &name, TemplateBody: new(templates[name])}
		c.must(errorOf(cloudformation.NewFromConfig(c.inRegion(c.dev, region)).CreateStack(c.t.Context(), input)))
	}

	// Nothing leads to a state bucket in development.
	served := "control plane in account " + c.own
	c.says(1, "slipway deploy Dev --app shop --yes --direct --profile dev", served)
	c.says(1, "slipway state list --profile dev", served)
	c.says(0, "slipway bootstrap --bucket-only --dry-run --profile dev", served)
	c.says(0, "SLIPWAY_DIRECT=1 slipway bootstrap --profile dev", served, "Nothing was created")

	check := "slipway migrate --check " + c.dev + "/" + edgeRegion + "/Dev-ShopEdge"
	c.says(1, check+asShop, "the check needs credentials that can read account "+c.dev)
	c.says(0, check+" --profile dev", "Dev-ShopEdge: ready", served)
	c.says(0, c.advised("migrate")+" --yes"+onShop)
	c.says(0, "slipway migrate Dev --yes"+onShop, "Slipway now manages")
	c.says(0, "slipway diff Dev --fail"+onShop)
}

func (c *company) findsStacksAndRuns() {
	edge := c.dev + "/" + edgeRegion + "/Dev-ShopEdge"
	c.says(0, "slipway outputs Dev-ShopEdge Version"+asShop, "first", "Found stack Dev-ShopEdge in account "+c.dev+" in "+edgeRegion)
	c.says(0, "slipway drift Dev-ShopEdge"+asShop, "1 in sync")
	c.says(1, "slipway outputs Dev-ShopEdge --region "+edgeRegion+asShop, "--plane-region")
	c.says(1, "slipway state rm Dev-ShopEdge --dry-run"+asShop, "Name it by its address: "+edge, c.prod)
	c.says(0, "slipway state rm "+edge+" --dry-run"+asShop)
	c.says(0, "slipway gc --direct", "does not clean onboarded accounts", c.dev)

	const merge = " --yes --wait-for-lock 10m --detach" + onShop
	c.Run("slipway deploy Prod" + merge)
	waiting := c.onlyWaitingRun()
	c.says(0, "slipway runs show Prod-ShopEdge"+asShop, waiting)
	c.actAsJob("shop-approve")
	c.says(1, "slipway runs approve --yes "+waiting, "you may not review") // A developer has requested it.
	c.actAsJob("none")
	c.says(0, "slipway deploy Prod/ShopApi"+merge, "waits, because run "+waiting)
	c.says(1, "slipway cancel Prod-ShopApi"+asShop, "several runs of stack Prod-ShopApi wait")
	c.says(0, "slipway cancel Prod-ShopEdge"+asShop, waiting)
	c.says(1, "slipway runs watch Prod-ShopEdge"+asShop)

	rejected := c.onlyWaitingRun()
	c.Run("slipway runs reject --yes " + rejected + asApprover)
	if c.tryJob("result", "none", "RUN="+rejected) {
		c.t.Error("the job of a rejected deploy has passed")
	}
	c.printed("Re-run all jobs")
	c.says(0, "slipway runs list --stack Prod-ShopApi"+asShop, waiting, rejected)
}

func (c *company) revertsWithAnApproval() {
	alarms := cwprovider.NewClient(c.configOf(c.prod))
	setAlarm := func(to *cloudwatch.SetAlarmStateInput) {
		to.AlarmName = new("shop-errors")
		to.StateReason = new("test")
		c.must(errorOf(alarms.SetAlarmState(c.t.Context(), to)))
	}
	c.must(errorOf(alarms.PutMetricAlarm(c.t.Context(), &cloudwatch.PutMetricAlarmInput{
		AlarmName: new("shop-errors"), Namespace: new("shop"), MetricName: new("Errors"), Statistic: "Sum", Period: new(int32(60)),
		EvaluationPeriods: new(int32(1)), Threshold: new(1.0), ComparisonOperator: "GreaterThanThreshold",
	})))
	setAlarm(&cloudwatch.SetAlarmStateInput{StateValue: "OK"})

	c.Save("shop-environments.yaml", `prod: {account: "`+c.prod+`"}`)
	rollOut := func(version, steps string) {
		c.synthShop(version)
		c.Save("shop-flow.yaml", "steps: [{type: stage, name: live, on_failure: revert, steps: [{type: deploy, environment: prod}"+steps+"]}]")
		c.Run("slipway rollout run shop-flow.yaml --environments shop-environments.yaml --until-approval" + onShop)
		approve := c.advised("runs approve")
		c.Run(approve + " --yes" + asApprover)
		c.Run(strings.Replace(approve, "approve", "watch", 1) + asShop)
	}
	rollOut("good", "")
	c.Run("slipway runs watch latest" + asShop)
	good := regexp.MustCompile(`Rollout (\d+)`).FindStringSubmatch(c.Output)[1]

	rollOut("bad", `, {type: bake, environment: prod, seconds: 120, alarms: ["arn:aws:cloudwatch:`+guideRegion+":"+c.prod+`:alarm:shop-errors"]}`)
	setAlarm(&cloudwatch.SetAlarmStateInput{StateValue: "ALARM"})
	c.says(1, "slipway runs watch latest --until-approval"+asShop)
	c.productionHas("bad")

	c.says(0, "slipway runs approve --yes "+c.onlyWaitingRun()+asApprover, "revert to version "+good, "the alarm shop-errors", `"bad" → "good"`)
	c.says(1, "slipway runs watch latest"+asShop, "prod is back at version "+good)
	c.productionHas("good")
	c.says(0, "slipway runs list Prod-ShopEdge/Setting"+asShop, "update Setting")
	c.says(0, "slipway events Prod-ShopEdge"+asShop, edgeRegion)
}

// deploysInAnEmergency follows that section of the guide, and checks that the control plane has the same state.
func (c *company) deploysInAnEmergency() {
	c.synthShop("hotfix")
	c.Save("cdk.json", c.block("docs/control-plane/operating.md", `"profile": "prod"`))

	c.says(0, "slipway deploy Prod --app shop --yes --direct --profile control", "2 updated")
	c.productionHas("hotfix")
	c.says(0, "slipway runs show Prod-ShopEdge"+asShop, "credentials arn:aws:iam::"+c.own)
	c.says(0, "slipway diff Prod --fail"+onShop)
}
