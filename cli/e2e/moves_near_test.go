package e2e

import (
	"strings"
	"testing"
)

func TestAnEntryThatIsNotDueIsNamed(t *testing.T) {
	w := newGroupWorld(t)
	w.synthCart("Shop", "Cart")
	w.expect(0, deployAll)
	w.synthCart("Shop", "Basket")
	w.moves("Shop/Cart", "Shop/Baskte")
	w.expect(0, "diff --all", "the entry Shop/Cart to Shop/Baskte does not apply", "no stateful resource at Shop/Baskte/Orders")
	w.moves("Other", "Another")
	w.expect(0, "diff --all", "!does not apply")
	w.moves("Shop/Cart", "Shop/Basket")
	w.expect(0, deployAll, "!does not apply")

	// The entry has been applied, so it says nothing about a later resource at its source.
	w.synth("Shop", withConstructs("Shop", "Basket/Orders", asTable, "Cart/Orders", asTable))
	w.expect(0, deployAll)
	w.synthCart("Shop", "Basket")
	w.expect(0, deployAll+anyLoss, "1 to delete", "!does not apply")
}

func TestAnEntryOfAnotherEnvironmentIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		file           []string
		from, to, into string
	}{
		"a construct": {[]string{"Shop-dev/Cart", "Shop-dev/Basket"}, "Shop-prod/Cart", "Shop-prod/Basket", "Basket"},
		"a stack":     {[]string{"Shop-dev", "Shop-dev/Backend"}, "Shop-prod", "Shop-prod/Backend", "Backend/Cart"},
		"a chain": {
			[]string{"Shop-dev/Cart", "Shop-dev/Bag", "Shop-dev/Bag", "Shop-dev/Basket"}, "Shop-prod/Cart/Orders", "Shop-prod/Basket/Orders", "Basket",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthCart("Shop-prod", "Cart")
			w.expect(0, deployAll)
			w.synthCart("Shop-prod", c.into)
			w.moves(c.file...)
			w.expect(1, deployAll, "stack Shop-dev, which is not in the app", `{ "from": "`+c.from+`", "to": "`+c.to+`" }`)
			w.expect(0, "plan --all --force-stateful-recreation", "does not apply")
			lines := append(c.file, c.from, c.to)
			if strings.HasSuffix(c.from, "/Orders") { // After a chain, each resource has a line of its own.
				w.expect(1, deployAll, `{ "from": "Shop-prod/Cart/Alerts", "to": "Shop-prod/Basket/Alerts" }`)
				lines = append(lines, "Shop-prod/Cart/Alerts", "Shop-prod/Basket/Alerts")
			}
			w.moves(lines...)
			w.expect(0, "deploy --all --require-approval stateful", "!does not apply")
		})
	}
}

func TestAnEntryBetweenTwoTypesAdvisesAnImport(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Shop", withConstructs("Shop", "Orders", asTable, "Alerts", asTopic))
	w.expect(0, deployAll)
	before := w.live()
	w.synth("Shop", withConstructs("Shop", "Purchases", asTableV2, "Alerts", asTopic))
	w.moves("Shop/Orders", "Shop/Purchases")
	w.expect(1, deployAll, "can't change the type", "slipway import "+atHome+"Shop --resource "+derivedID("Purchases")+"=Shop-Orders")
	w.wantLive(before...)
}

func TestANewStackInThePlaceOfOneWithDataReachesTheLevelStateful(t *testing.T) {
	w := newGroupWorld(t)
	w.synthCart("App-prod", "Cart")
	w.expect(0, deployAll)
	before := w.live()
	w.moves("App-dev", "Shop-dev")
	w.synthCart("Shop-test", "Cart")
	w.expect(0, "diff --all --fail-on stateful")
	w.synthCart("Shop-prod", "Cart")
	w.expect(1, "deploy --all --require-approval stateful", "the place of stack App-prod", `{ "from": "App-prod", "to": "Shop-prod" }`)
	w.moves("App-dev", "Shop-dev", "App-prod", "Shop-prod")
	w.expect(0, "deploy --all --require-approval stateful")
	w.wantLive(before...)
}
