package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// newWorldOfThreeShops returns an app with three stacks named Shop, of which the one at home has that construct ID.
func newWorldOfThreeShops(t *testing.T) groupWorld {
	w := newGroupWorld(t)
	w.write("Shop.json", oneQueue)
	w.write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "Shop", Region: localRegion},
		testfiles.Stack{ID: "Europe", Name: "Shop", Template: "Shop.json", Region: twinRegion},
		testfiles.Stack{ID: "Asia", Name: "Shop", Template: "Shop.json", Region: "ap-south-1"},
	))
	return w
}

func TestTheFlagRegionNarrowsALiteralName(t *testing.T) {
	w := newWorldOfThreeShops(t)
	const all, leftOut = "Shop Europe Asia", "Leaving out the stacks that are not in eu-west-1: 123456789012/ap-south-1/Shop, " + atHome + "Shop."
	for args, want := range map[string]string{
		"Shop --region eu-west-1":              "Europe",
		"123456789012/Shop --region eu-west-1": "Europe",
		"Shop --region us-east-1":              "Shop",
		"Shop Asia --region eu-west-1":         "Europe Asia",
		atHome + "Shop --region eu-west-1":     "Shop",
		"Asia --region eu-west-1":              "Asia",
		"Sho* --region eu-west-1":              all,
		"Shop":                                 all,
	} {
		text, _ := w.execute(append([]string{"list", "--app", w.app}, strings.Fields(args)...)...)
		listed, _, _ := strings.Cut(text, "Leaving out")
		for id := range strings.FieldsSeq(all) {
			if strings.Contains("\n"+listed, "\n"+id) != strings.Contains(want, id) {
				t.Errorf("list %s: want %s, got:\n%s", args, want, text)
			}
		}
	}
	w.expect(0, "deploy --all --yes --region eu-west-1", "!Leaving out")
	w.expect(1, "destroy Shop --yes --region us-west-2 --app "+w.app, "but not in us-west-2", "123456789012/eu-west-1/Shop, "+atHome+"Shop")
	w.wantStacks("Shop", "Shop", "Shop")
	w.expect(0, "destroy Shop --yes --region eu-west-1 --app "+w.app, leftOut)
	w.expect(1, "state show Shop --region eu-west-1", "has no state")
	w.wantStacks("Shop", "Shop")
}
