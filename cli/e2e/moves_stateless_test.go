package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const (
	asAPI  = `"Type": "AWS::ApiGatewayV2::Api", "Properties": {"Name": "web", "ProtocolType": "HTTP"}`
	asKept = `, "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"`
)

func TestAMissedEntryProtectsAStatelessResource(t *testing.T) {
	for name, c := range map[string]struct {
		resource string
		entry    []string
		// stops is true if the deploy reaches the level stateful.
		stops bool
	}{
		"an entry of another environment": {asAPI, []string{"Web-dev/Front", "Web-dev/Backend"}, true},
		"a * that has passed":             {asAPI, []string{"*/Front", "*/Backend"}, true},
		"a type without an address":       {trustsLambda, []string{"Web-dev/Front", "Web-dev/Backend"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Web-prod", withConstructs("Web-prod", "Front/It", c.resource))
			w.moves(c.entry...)
			w.expect(0, deployAll)
			before := w.live()
			w.synth("Web-prod", withConstructs("Web-prod", "Backend/It", c.resource))
			const line = `{ "from": "Web-prod/Front", "to": "Web-prod/Backend" }`
			w.expect(0, "plan --all", "the deploy recreates Web-prod/Front/It", line, "!looks like")
			if c.stops {
				w.expect(1, deployKeepingData, "is recreated instead of moved, so its URL changes")
			} else {
				w.expect(0, "diff --all --fail-on stateful")
			}
			w.moves(append(c.entry, "Web-prod/Front", "Web-prod/Backend")...)
			w.expect(0, deployKeepingData, "!does not apply")
			w.wantLive(before...)
		})
	}
}

func TestAnOlderCommitThatLosesAnAddressAsksAndIsNotRefused(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Api", asAPI))
	w.expect(0, deployAll)
	w.synth("Shop", withConstructs("Shop", "Backend/Api", asAPI))
	w.moves("Shop/Api", "Shop/Backend/Api")
	w.expect(0, deployKeepingData)
	w.synth("Shop", withConstructs("Shop", "Api", asAPI))
	w.moves()
	w.expect(0, "diff --all --json", `"pairedWith": "Shop.`+derivedID("Api"))
	w.expect(1, deployKeepingData, "its URL changes", "refactor --move")
	w.expect(0, deployAll+anyLoss, "1 created", "1 deleted")
}

func TestWhatAMoveCouldNotHaveKeptIsNoMiss(t *testing.T) {
	named := func(name string) string { return asTopic + `, "Properties": {"TopicName": "` + name + `"}` }
	w := newGroupWorld(t)
	w.synth("Web-prod", withConstructs("Web-prod", "Front/News", named("old")))
	w.expect(0, deployAll)
	w.synth("Web-prod", withConstructs("Web-prod", "Backend/News", named("new")))
	w.moves("Web-dev/Front", "Web-dev/Backend")
	w.expect(0, deployKeepingData, "!does not apply")
}

func TestAGuessedPairGetsAHintAndNoLevel(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Api", asAPI))
	w.expect(0, deployAll)
	w.synth("Shop", withConstructs("Shop", "Gateway", asAPI))
	w.expect(0, deployKeepingData, "looks like", "slipway refactor --write")
}

func TestARetainedTableThatGetsAnotherTypeCanBeImported(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Orders", asTable+asKept))
	w.expect(0, deployAll)
	before := w.live()
	w.synth("Shop", withConstructs("Shop", "Orders", asTableV2+asKept))
	w.follow(w.user(deployKeepingData), w.onApp("diff --all --fail"), "slipway import")
	if after := w.live(); len(after) != len(before) {
		t.Errorf("the sandbox has %q, want only the table of %q", after, before)
	}
}

func TestTheAdviceForADeletedResourceWorksWhileItsMoveIsDue(t *testing.T) {
	news := func(text string) string { return asTopic + `, "Properties": {"DisplayName": "` + text + `"}` }
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Cart/News", news("a"), "Cart/Orders", asTable))
	w.expect(0, deployAll)
	w.deleteByHand(derivedID("Cart/News"))
	w.synth("Shop", withConstructs("Shop", "Basket/News", news("b"), "Basket/Orders", asTable))
	w.moves("Shop/Cart", "Shop/Basket")
	w.follow(w.user(deployKeepingData), w.onApp("diff --all --fail"), "state rm "+atHome+"Shop "+derivedID("Cart/News"))
}

func TestAParameterWithTheTemplatesValueIsReplacedUnasked(t *testing.T) {
	parameter := func(name string) string {
		return withConstructs("Edge", "Pointer", `"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v", "Name": "`+name+`"}`)
	}
	w := newGroupWorld(t)
	w.synth("Edge", parameter("/first"))
	w.expect(0, deployAll)
	w.synth("Edge", parameter("/second"))
	w.expect(0, deployKeepingData, "1 replaced")
	w.setByHand("AWS::SSM::Parameter", "/second", "Value", "v", "typed")
	w.synth("Edge", parameter("/third"))
	w.expect(1, deployAll, "would be replaced and its data lost")
}

func TestAFlowThatSplitsADueMoveIsInvalid(t *testing.T) {
	w := newGroupWorld(t)
	w.write("flow.yaml", "steps:\n- {type: deploy, environment: production, services: [Data]}\n- {type: deploy, environment: production, services: [Api]}\n")
	w.write("environments.yaml", "production: {region: us-east-1}\n")
	validate := "rollout validate " + filepath.Join(w.app, "flow.yaml") + " --environments " + filepath.Join(w.app, "environments.yaml")
	w.synth("Data", tables("Carts"), "Api", tables("Orders", "Users"))
	w.expect(0, deployAll)
	w.synth("Data", tables("Carts", "Orders"), "Api", tables("Users"))
	w.moves("Api.Orders", "Data.Orders")
	w.expect(1, validate, "merge steps[1], which deploys Api, and steps[0], which deploys Data")
	w.expect(0, deployKeepingData)
	w.expect(0, validate)
}

func TestARefactorNamesTheLogicalIDOfAWrappedNestedStack(t *testing.T) {
	w := newGroupWorld(t)
	synth := func(at, logicalID string) {
		w.write("inner.json", strings.TrimSuffix(withConstructs("Shop/"+at+"Keys", "Orders", asTable), "}")+
			`, "Outputs": {"Name": {"Value": {"Ref": "`+derivedID("Orders")+`"}, "Export": {"Name": "orders"}}}}`)
		w.synth("Shop", fmt.Sprintf(`{"Resources": {%q: {"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://s3.amazonaws.com/a/inner.json"},
			"Metadata": {"aws:asset:path": "inner.json", "aws:cdk:path": "Shop/%sKeys.NestedStack/Keys.NestedStackResource"}}}}`, logicalID, at))
	}
	synth("", "Keys")
	w.expect(0, deployAll)
	before := w.live()
	synth("Backend/", "BackendKeys")
	w.expect(0, "refactor --dry-run", `overrideLogicalId("Keys")`)
	synth("Backend/", "Keys")
	w.expect(0, deployKeepingData)
	w.wantLive(before...)
}
