package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// This file follows the advice of the refusals around moves and names.

// rolloutUser returns somebody who deploys with a rollout, to another account than their own.
func (w groupWorld) rolloutUser() *advice.User {
	testfiles.Write(w, w.dir, "flow.json", `{"steps": [{"type": "deploy", "environment": "prod"}]}`)
	testfiles.Write(w, w.dir, "environments.json", `{"prod": {"account": "444455556666", "region": "us-east-1"}}`)
	u := w.user("rollout run " + filepath.Join(w.dir, "flow.json") + " --environments " + filepath.Join(w.dir, "environments.json"))
	if w.hasTwins() { // The app of a rollout has one environment, so the twins are deployed before and then leave it.
		rollout := u.Deploy
		deployTwins := sync.OnceFunc(func() {
			w.expect(0, "deploy ShopRegion --yes --account 444455556666")
			w.expect(0, "deploy ShopAccount --yes")
		})
		u.Deploy = func() advice.Outcome {
			deployTwins()
			w.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Shop"}))
			return rollout()
		}
	}
	return u
}

func (w groupWorld) deployAs(u *advice.User) {
	w.Helper()
	if o := u.Deploy(); o.Code != command.ExitDone {
		w.Fatalf("the deploy exits with %d:\n%s", o.Code, o.Text)
	}
}

func TestTheWayOutOfAnOlderCommit(t *testing.T) {
	for name, user := range map[string]func(groupWorld) *advice.User{
		"in a deploy":  func(w groupWorld) *advice.User { return w.user(deployKeepingData) },
		"in a preview": func(w groupWorld) *advice.User { return w.user(deployPreview) },
		"in a rollout": groupWorld.rolloutUser,
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			u := user(w)
			w.synthCart("Shop", "Cart")
			w.deployAs(u)
			w.synthCart("Shop", "Basket")
			w.moves("Shop/Cart", "Shop/Basket")
			w.deployAs(u)
			w.synthCart("Shop", "Cart")
			w.moves()
			w.getOut(u, "older than a move")
		})
	}
}

func TestTheWayOutOfADeletedResourceInARollout(t *testing.T) {
	w := newGroupWorld(t)
	u := w.rolloutUser()
	w.synthIn(false, jobsWith(60), workerWith(3))
	w.deployAs(u)
	w.deleteByHand("Worker")
	w.synthIn(false, jobsWith(60), workerWith(5))
	w.getOut(u, "shows the details. To recreate what was deleted")
}

// The deploy is not refused. The advice of its warning keeps the function.
func TestTheAdviceOfAnOlderCommitKeepsAFunction(t *testing.T) {
	w := newGroupWorld(t)
	synth := func(name string) {
		logs := fmt.Sprintf(`"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Retain", "Properties": {"LogGroupName": {"Fn::Sub": "/aws/lambda/${%s}"}}`, derivedID(name))
		w.synth("Shop", withConstructs("Shop", name+"/Role", trustsLambda, name, functionWith(derivedID(name+"/Role"), 3), name+"/Logs", logs))
	}
	synth("Worker")
	w.expect(0, deployAll)
	before := w.live()
	synth("Handler")
	w.moves("Shop/Worker", "Shop/Handler")
	w.expect(0, deployKeepingData)
	synth("Worker")
	w.moves()
	w.follow(w.user(deployKeepingData), w.onApp("diff --all --fail"), "older than a move of stateless resources")
	w.wantLive(before...)
}

func TestTheWayOutOfARenamedDatabase(t *testing.T) {
	w := newWritingWorld(t)
	synth := func(name string) {
		// The CDK writes the construct's ID into the description of the subnet group.
		w.synth("Shop", withConstructs("Shop",
			name+"/SubnetGroup", `"Type": "AWS::RDS::DBSubnetGroup", "Properties": {"DBSubnetGroupDescription": "Subnets of `+name+`",
				"SubnetIds": ["subnet-11111111", "subnet-22222222"]}`,
			name, `"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
				"MasterUsername": "app", "ManageMasterUserPassword": true, "DBSubnetGroupName": {"Ref": "`+derivedID(name+"/SubnetGroup")+`"}}`))
	}
	synth("Pg")
	w.expect(0, deployAll)
	synth("Main")
	w.getOut(w.user(deployKeepingData), "refactor --write")
	synth("Pg")
	w.moves()
	w.getOut(w.user(deployKeepingData), "older than a move")
}

// The CDK names an event source mapping after the whole path of its queue. The entry that dev has written must serve prod too.
func TestTheAdviceInOneEnvironmentServesTheMappingOfTheNext(t *testing.T) {
	w := newWritingWorld(t)
	synth := func(stack, queue string) {
		mapping := fmt.Sprintf(`"Type": "AWS::Lambda::EventSourceMapping", "Properties": {"EventSourceArn": {"Fn::GetAtt": [%q, "Arn"]}, "FunctionName": {"Ref": %q}}`,
			derivedID(queue), derivedID("Worker"))
		template := withConstructs(stack, queue, `"Type": "AWS::SQS::Queue"`, "Worker/Role", trustsLambda, "Worker", functionWith(derivedID("Worker/Role"), 3),
			"Worker/SqsEventSource:"+uniqueid.Of([]string{stack, queue}), mapping)
		w.synth(stack, strings.Replace(template, "WorkerSqsEventSource:", "WorkerSqsEventSource", 1))
	}
	for _, stack := range []string{"Shop-prod", "Shop-dev"} {
		synth(stack, "Jobs")
		w.expect(0, deployAll)
	}
	before := w.live()
	synth("Shop-dev", "Tasks")
	w.getOut(w.user(deployKeepingData), "refactor --write")
	synth("Shop-prod", "Tasks")
	w.expect(0, deployKeepingData)
	w.wantLive(before...)
}

func TestTheWayOutOfARenamedStackWithANewGrant(t *testing.T) {
	w := newWritingWorld(t)
	synth := func(stack, action string) {
		role := derivedID("Worker/Role")
		w.synth("Web", oneTopic, stack, withConstructs(stack, "Orders", asTable, "Worker/Role", trustsLambda, "Worker", functionWith(role, 3),
			"Worker/Role/DefaultPolicy", policyOfRole(role, action)))
	}
	synth("App", "dynamodb:GetItem")
	w.expect(0, deployShop)
	synth("Shop", "dynamodb:*")
	w.getOut(w.user(deployKeepingData+" --group shop"), "--additional-stack-name App")
}

func TestTheAdviceMovesAVPCToAnotherStack(t *testing.T) {
	w := newWritingWorld(t)
	const handler = "VpcRestrictDefaultSGCustomResourceProvider/Handler"
	vpc := []string{
		"Vpc", `"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}`,
		handler + "/Role", trustsLambda, handler, functionWith(derivedID(handler+"/Role"), 3),
		"Vpc/Restrict", fmt.Sprintf(`"Type": "Custom::VpcRestrictDefaultSG", "Properties": {"ServiceToken": {"Fn::GetAtt": [%q, "Arn"]},
			"DefaultSecurityGroupId": {"Fn::GetAtt": [%q, "DefaultSecurityGroup"]}}`, derivedID(handler), derivedID("Vpc")),
	}
	w.synth("App", withConstructs("App", append([]string{"Orders", asTable}, vpc...)...))
	w.expect(0, deployAll)
	before := w.deployed(derivedID("Vpc")).PhysicalID
	w.synth("Net", withConstructs("Net", vpc...), "App", withConstructs("App", "Orders", asTable))
	w.follow(w.user(deployKeepingData), w.onApp("diff --all --fail"), "refactor --write")
	if after := w.deployed(derivedID("Vpc")).PhysicalID; after != before {
		t.Errorf("the VPC is %s, and was %s", after, before)
	}
}

func TestTheWayOutOfASkippedRename(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders"))
	w.expect(0, deployAll)
	w.moves("Data.Orders", "Data.Purchases")
	w.synth("Data", tables("Orders", "Purchases"))
	u := w.user(deployKeepingData)
	u.Acts["Check out such a commit, and deploy it"] = func() {
		w.synth("Data", tables("Purchases"))
		w.deployAs(u)
		w.synth("Data", tables("Orders", "Purchases"))
	}
	w.getOut(u, "has not moved")
}

func TestTheWayOutOfAMoveThatNeedsBothStacks(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders"), "Core", tables())
	w.expect(0, deployAll)
	w.synth("Data", tables(), "Core", tables("Orders"))
	w.moves("Data.Orders", "Core.Orders")
	u := w.user("deploy " + atHome + "Core --yes")
	u.Acts["Select the stacks Data and Core together"] = func() { w.expect(0, "deploy Data Core --yes") }
	w.getOut(u, "needs both stacks")
}

func TestTheWayOutOfANameThatTheStacksOwnOrphanHas(t *testing.T) {
	for _, flags := range []string{"", " --import-existing-resources"} {
		t.Run(flags, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthIn(false, jobsWith(60))
			w.expect(0, deployAll)
			w.synthIn(false, jobsWith(60), guardedTable("orders"), `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Table"}`)
			w.expect(1, deployAll)
			w.synthIn(false, jobsWith(60), strings.Replace(guardedTable("orders"), `"Table"`, `"Orders"`, 1))
			w.getOut(w.user(deployAll+flags), "is taken")
			w.expect(0, "diff --all --fail", "!orphan")
		})
	}
}

func TestTheWayFromTableToTableV2(t *testing.T) {
	named := func(table string) string {
		return strings.Replace(table, `"Properties": {`, `"Properties": {"TableName": "orders", `, 1)
	}
	for name, c := range map[string]struct {
		before, construct, after string
		entry                    []string
	}{
		"with a custom name":                 {named(asTable), "Orders", named(asTableV2), nil},
		"with a custom name and another ID":  {named(asTable), "Purchases", named(asTableV2), nil},
		"with a generated name":              {asTable, "Orders", asTableV2, nil},
		"with a generated name and an entry": {asTable, "Purchases", asTableV2, []string{"Shop/Orders", "Shop/Purchases"}},
		"and back":                           {named(asTableV2), "Orders", named(asTable), nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Shop", withConstructs("Shop", "Orders", c.before, "Alerts", asTopic))
			w.expect(0, deployAll)
			before := w.stores()
			streaming := strings.Replace(c.after, `"BillingMode"`, `"StreamSpecification": {"StreamViewType": "KEYS_ONLY"}, "BillingMode"`, 1)
			w.synth("Shop", withConstructs("Shop", c.construct, streaming, "Alerts", asTopic))
			w.moves(c.entry...)
			w.getOut(w.user(deployKeepingData), "slipway import")
			w.expect(0, "drift --all", "2 in sync")
			if after := w.stores(); !slices.Equal(after, before) {
				t.Errorf("the app has the stores %q, want %q", after, before)
			}
		})
	}
}

func TestTheTwoTypesOfTableShareTheirNames(t *testing.T) {
	w := newGroupWorld(t)
	named := func(table string) string {
		return strings.Replace(table, `"Properties": {`, `"Properties": {"TableName": "orders", `, 1)
	}
	w.synth("Old", withConstructs("Old", "Orders", named(asTable)))
	w.expect(0, deployAll)
	w.synth("New", withConstructs("New", "Archive", named(asTableV2)))
	w.expect(1, deployAll, "already exists")
}
