package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// tables returns a template with a table for each logical ID, and a topic.
func tables(ids ...string) string {
	resources := []string{`"Alerts": {"Type": "AWS::SNS::Topic"}`}
	for _, id := range ids {
		resources = append(resources, fmt.Sprintf(`%q: {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`, id))
	}
	return `{"Resources": {` + strings.Join(resources, ",") + `}}`
}

// moves replaces the app's file of moves. The arguments alternate between an old and a new address.
func (w groupWorld) moves(pairs ...string) {
	var entries []string
	for pair := range slices.Chunk(pairs, 2) {
		entries = append(entries, fmt.Sprintf(`{"from": %q, "to": %q}`, pair[0], pair[1]))
	}
	w.write(moves.FileName, `{"moves": [`+strings.Join(entries, ",")+`]}`)
}

func TestADeployAppliesTheMovesThatAreDue(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders"), "Core", tables())
	w.expect(0, deployAll)
	before := w.live()

	w.synth("Data", tables(), "Core", tables("Sales"))
	w.moves("Data.Orders", "Data.Purchases", "Data.Purchases", "Core.Sales")
	w.expect(1, "diff --all --fail", "move Sales", "moved from Data.Orders", "moved to Core.Sales", "1 to move", "!to delete", "!to create", "!looks like")
	w.expect(1, "deploy Core --yes", "needs both stacks")
	w.expect(1, "deploy Data --yes", "needs both stacks")
	file := filepath.Join(w.dir, "plan.json")
	w.expect(0, "plan --all --out "+file, "moved from Data.Orders")
	w.expect(0, "state show Data", "Orders")
	w.expect(0, "deploy --plan "+file, "moved from Data.Orders", "!has moved", "1 moved", "!2 moved", "!no changes")
	w.expect(0, "runs list", "1 moved")
	w.expect(0, "diff --all --fail")
	w.wantLive(before...)

	// The environment has never had the address in the middle of the chain.
	w.synth("Data", tables("Purchases"), "Core", tables())
	w.moves("Data.Orders", "Data.Purchases")
	w.expect(1, "deploy Data --yes", "older than a move", "--move Core.Sales=Data.Purchases")
	w.synth("Data", tables("Orders"), "Core", tables())
	w.moves()
	w.expect(0, w.advised(1, deployAll, "--move Core.Sales=Data.Orders")+" --yes")
	w.expect(0, deployAll)
	w.wantLive(before...)
}

func TestAnOlderCommitIsRefusedAfterAnyMove(t *testing.T) {
	for name, move := range map[string]func(w groupWorld){
		"a refactor": func(w groupWorld) { w.expect(0, "refactor --yes") },
		"state mv":   func(w groupWorld) { w.expect(0, "state mv Data Orders Purchases --yes") },
		"two moves": func(w groupWorld) {
			w.expect(0, "state mv Data Orders Sales --yes")
			w.expect(0, "state mv Data Sales Purchases --yes")
		},
		"a deploy that was rolled back": func(w groupWorld) {
			w.synth("Data", strings.Replace(tables("Purchases"), `"Alerts"`, `"Failing": {"Type": "AWS::SQS::Queue"}, "Alerts"`, 1))
			w.moves("Data.Orders", "Data.Purchases")
			w.expect(1, deployAll, "has moved")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", tables("Orders"))
			w.expect(0, deployAll)
			before := w.live()
			w.synth("Data", tables("Purchases"))
			move(w)
			w.synth("Data", tables("Orders"))
			w.moves()
			w.expect(0, "diff --all", "older than a move")
			w.expect(1, deployAll, "refactor --move Data.Purchases=Data.Orders")
			w.wantLive(before...)
		})
	}
}

func TestAnOldAddressCanBeUsedAgain(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders"))
	w.expect(0, deployAll)
	before := w.live()
	w.moves("Data.Orders", "Data.Purchases")
	w.synth("Data", tables("Orders", "Purchases"))
	w.expect(1, deployAll, "has not moved to Data.Purchases yet", "slipway refactor")
	w.synth("Data", tables("Purchases"))
	w.expect(0, deployAll)
	w.synth("Data", tables("Orders", "Purchases"))
	w.expect(0, deployAll, "1 to create")
	w.synth("Data", tables("Purchases"))
	w.expect(0, deployAll+anyLoss, "1 to delete")
	w.wantLive(before...)
}

func TestAMoveOntoAnExistingResourceIsRefused(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders", "Purchases"))
	w.expect(0, deployAll)
	w.synth("Data", tables("Purchases"))
	w.moves("Data.Orders", "Data.Purchases")
	w.expect(1, deployAll, "the state has both")
}

func TestAFileRenamesAStack(t *testing.T) {
	for name, deploy := range map[string]string{"without a group": deployAll, "with a prune": pruneShop} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", tables("Orders"), "Web", oneQueue)
			w.expect(0, deploy)
			before := w.live()
			w.synth("Storage", tables("Orders"), "Web", oneQueue)
			w.moves("Data.Orders", "Storage.Orders", "Data.Alerts", "Storage.Alerts")
			w.expect(0, deploy, "2 to move")
			if deploy == deployAll {
				w.expect(0, "destroy Data --yes")
			}
			w.wantStacks("Storage", "Web")
			w.synth("Data", tables("Orders"), "Web", oneQueue)
			w.moves()
			w.expect(0, w.advised(1, deploy, "--move Storage=Data")+" --yes")
			w.expect(0, deploy)
			w.wantLive(before...)
		})
	}
}

func TestAPreviewMovesResourcesOnlyAmongItsOwnStacks(t *testing.T) {
	const preview = deployAll + " --preview pr-1 --expires 1d"
	w := newGroupWorld(t)
	w.synth("Shared", tables("Carts"))
	w.expect(0, deployAll)
	before := w.live()
	retained := func(template string) string {
		return strings.ReplaceAll(template, `::Table",`, `::Table", "DeletionPolicy": "Retain",`)
	}
	w.synth("Data", retained(tables("Orders")))
	w.expect(0, preview)
	w.synth("Data", tables(), "Core", retained(tables("Orders", "Carts")))
	w.moves("Data.Orders", "Core.Orders", "Shared.Carts", "Core.Carts")
	w.expect(0, preview, "moved from Data.Orders", "!Shared.Carts")
	w.expect(0, "destroy --group pr-1 --yes --delete-retained=false")
	w.wantLive(before...)
}

func TestATargetUnderAFalseConditionIsNotDue(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", tables("Orders"))
	w.expect(0, deployAll)
	conditional := strings.Replace(tables("Purchases"), `::Table",`, `::Table", "Condition": "Never",`, 1)
	w.synth("Data", `{"Conditions": {"Never": {"Fn::Equals": ["a", "b"]}}, `+conditional[1:])
	w.moves("Data.Orders", "Data.Purchases")
	w.expect(0, deployAll+anyLoss, "1 to delete", "!to move")
}
