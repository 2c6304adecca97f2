package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

const (
	keyedByID = `"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]`
	asTable   = `"Type": "AWS::DynamoDB::Table", "Properties": {` + keyedByID + `}`
	asTableV2 = `"Type": "AWS::DynamoDB::GlobalTable", "Properties": {"Replicas": [{"Region": "us-east-1"}], ` + keyedByID + `}`
	asTopic   = `"Type": "AWS::SNS::Topic"`
)

// derivedID returns a logical ID that ends like the one that the CDK gives to the construct at a path.
func derivedID(path string) string {
	return strings.ReplaceAll(path, "/", "") + uniqueid.End(strings.Split(path+"/Resource", "/"))
}

// withConstructs returns the template of a stack. The further arguments alternate between a construct's path and its resource.
func withConstructs(stack string, pairs ...string) string {
	var resources []string
	for i := 0; i < len(pairs); i += 2 {
		resources = append(resources, fmt.Sprintf(`%q: {%s, "Metadata": {"aws:cdk:path": "%s/%s/Resource"}}`, derivedID(pairs[i]), pairs[i+1], stack, pairs[i]))
	}
	return `{"Resources": {` + strings.Join(resources, ",") + `}}`
}

// synthCart makes the app one stack, whose construct has a table and a topic.
func (w groupWorld) synthCart(stack, construct string) {
	w.synth(stack, withConstructs(stack, construct+"/Orders", asTable, construct+"/Alerts", asTopic))
}

func TestOneCommandMovesAConstructBack(t *testing.T) {
	for name, c := range map[string]struct{ deploy, stack, construct, move string }{
		"a renamed construct":               {deployAll, "Shop", "Basket", "Shop/Basket=Shop/Cart"},
		"a wrapped stack":                   {deployAll, "Shop", "Backend/Cart", "Shop/Backend/Cart=Shop/Cart"},
		"a renamed stack":                   {deployAll, "Store", "Cart", "Store/Cart=Shop/Cart"},
		"a pruned stack":                    {pruneShop, "Store", "Cart", "Store/Cart=Shop/Cart"},
		"a construct in a preview":          {deployPreview, "Shop", "Basket", "Shop/Basket=Shop/Cart"},
		"a stack that a preview has pruned": {deployPreview + " --prune", "Store", "Cart", "Store/Cart=Shop/Cart"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			synth := func(stack, construct string) {
				w.synth("Web", oneTopic, stack, withConstructs(stack, construct+"/Orders", asTable, construct+"/Alerts", asTopic))
			}
			synth("Shop", "Cart")
			w.expect(0, c.deploy)
			before := w.live()
			synth(c.stack, c.construct)
			w.moves("Shop/Cart", c.stack+"/"+c.construct)
			w.expect(0, c.deploy)

			synth("Shop", "Cart")
			w.moves()
			w.expect(0, w.advised(1, c.deploy, "refactor --move "+c.move+" --app")+" --yes")
			if strings.HasPrefix(c.deploy, deployPreview) {
				w.expect(1, "deploy Shop --yes", "belongs to preview pr-1")
				w.wantLive(before...)
				w.expect(0, "destroy --group pr-1 --yes")
				w.wantLive()
				return
			}
			w.expect(0, c.deploy, "!older than a move")
			w.wantLive(before...)
		})
	}
}

func TestOneLineMovesAConstructBack(t *testing.T) {
	w := newGroupWorld(t)
	w.synthCart("Shop", "Cart")
	w.expect(0, deployAll)
	before := w.live()
	w.synthCart("Shop", "Basket")
	w.moves("Shop/Cart", "Shop/Basket")
	w.expect(0, deployAll)
	w.synthCart("Shop", "Cart")
	w.moves()
	w.expect(0, "diff --all", "To deploy this commit, first move back", "keeps these too", "!To keep them", "!looks like")
	w.expect(1, deployAll, `{ "from": "Shop/Basket", "to": "Shop/Cart" }`)
	w.moves("Shop/Basket", "Shop/Cart")
	w.expect(0, deployAll, "!older than a move")
	w.wantLive(before...)
}

func TestAnOlderCommitOnlyWarnsOfStatelessResources(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Alerts", asTopic))
	w.expect(0, deployAll)
	w.synth("Shop", withConstructs("Shop", "Alarms", asTopic))
	w.moves("Shop/Alerts", "Shop/Alarms")
	w.expect(0, deployAll)
	w.synth("Shop", withConstructs("Shop", "Alerts", asTopic))
	w.moves()
	w.expect(0, deployAll+anyLoss, "older than a move of stateless resources", "refactor --move Shop/Alarms=Shop/Alerts")
}

func TestAnotherBranchCountsAsAnOlderCommit(t *testing.T) {
	w := newGroupWorld(t)
	w.synthCart("Shop", "Cart")
	w.expect(0, deployAll)
	before := w.live()
	w.synthCart("Shop", "Basket")
	w.moves("Shop/Cart", "Shop/Basket")
	w.expect(0, deployAll)
	w.synthCart("Shop", "Trolley")
	w.moves("Shop/Cart", "Shop/Trolley")
	w.expect(0, w.advised(1, deployAll, "--move Shop/Basket=Shop/Trolley")+" --yes")
	w.expect(0, deployAll)
	w.wantLive(before...)
}

func TestARefactorMovesNothingOutOfAPreview(t *testing.T) {
	w := newGroupWorld(t)
	w.synthCart("Shop", "Cart")
	w.expect(0, deployPreview)
	w.synthCart("Store", "Cart")
	w.expect(1, "refactor --yes --move Shop/Cart=Store/Cart", "can't move out of preview pr-1")
	w.wantStacks("Shop")
}

func TestAnEntryOverridesALogicalID(t *testing.T) {
	w := newGroupWorld(t)
	template := withConstructs("Shop", "Orders", asTable, "Alerts", asTopic)
	w.synth("Shop", template)
	w.expect(0, deployAll)
	before := w.live()
	w.synth("Shop", strings.Replace(template, derivedID("Orders"), "Pinned", 1))
	w.moves("Shop/Orders", "Shop.Pinned")
	w.expect(0, deployAll)
	w.expect(0, "diff --all --fail")
	w.wantLive(before...)
}

func TestAChainContinuesFromAPathToItsLogicalID(t *testing.T) {
	byID := "Shop." + derivedID("Purchases")
	for name, middle := range map[string][2]string{"the path first": {"Shop/Purchases", byID}, "the logical ID first": {byID, "Shop/Purchases"}} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Shop", withConstructs("Shop", "Orders", asTable))
			w.expect(0, deployAll)
			before := w.live()
			w.synth("Shop", withConstructs("Shop", "Sales", asTable))
			w.moves("Shop/Orders", middle[0], middle[1], "Shop/Sales")
			w.expect(0, deployAll)
			w.wantLive(before...)
		})
	}
}

func TestARefactorNamesThePropertyThatKeepsAResource(t *testing.T) {
	w := newWritingWorld(t)
	synth := func(construct, description string) {
		group := fmt.Sprintf(`"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": %q}`, description)
		w.synth("Shop", withConstructs("Shop", construct+"/Orders", asTable, construct+"/Clients", group))
	}
	synth("Cart", "Shop/Cart/Clients")
	w.expect(0, deployAll)
	before := w.live()
	synth("Basket", "Shop/Basket/Clients")
	w.expect(0, "refactor --write", `set GroupDescription to "Shop/Cart/Clients"`)
	synth("Basket", "Shop/Cart/Clients")
	w.expect(0, deployKeepingData)
	w.wantLive(before...)
}
