package addrs

import (
	"slices"
	"strings"
	"testing"
)

var (
	dev   = StackRef{Account: "111111111111", Region: "eu-west-1", Name: "Dev-Data"}
	prod  = StackRef{Account: "222222222222", Region: "eu-west-1", Name: "Prod-Data"}
	inner = StackRef{Account: dev.Account, Region: dev.Region, Name: "Dev-Data~Kid"}

	devResources = []Resource{
		{dev, "Dev/Data", "Orders47", "Dev/Data/Orders/Resource"},
		{dev, "Dev/Data", "OrdersPolicy12", "Dev/Data/Orders/Policy/Resource"},
		{dev, "Dev/Data", "Logs", "Dev/Data/Archive"},
		{dev, "Dev/Data", "Logs99", "Dev/Data/Logs/Resource"},
		{inner, "Dev/Data", "Jobs5", "Dev/Data/Inner/Jobs/Resource"},
	}
)

func TestEveryPrintedStackAddressIsParsed(t *testing.T) {
	elsewhere := StackRef{Account: dev.Account, Region: "us-gov-west-1", Name: dev.Name}
	for _, set := range []*Set{Of(dev), Of(dev, prod), Of(dev, prod, elsewhere)} {
		for _, text := range []string{set.Label(dev), set.Key(dev), dev.String(), "Dev/Data", dev.Account + "/Dev/Data", Title(inner.Name), inner.Name} {
			if a := ParseStack(text); !a.Matches(dev, "Dev/Data") || a.Matches(prod, "Prod/Data") {
				t.Errorf("%q is parsed as %+v", text, a)
			}
		}
	}
	if a := ParseStack(elsewhere.String() + "~Kid"); a != (Stack{dev.Account, "us-gov-west-1", dev.Name, "~Kid"}) || a.Matches(dev) {
		t.Errorf("a stack in another region is parsed as %+v", a)
	}
	for path, want := range map[string]string{"Dev/Data": "Dev-Data", "Web": "Web", "../Web": "../Web"} {
		if got := ParseStack(path).DefaultName(); got != want {
			t.Errorf("the default name of %s is %s, want %s", path, got, want)
		}
	}
}

func TestEveryPrintedResourceAddressIsFound(t *testing.T) {
	for want, addresses := range map[string][]string{
		"Orders47": {
			"Orders47", "Dev-Data/Orders47", "Dev-Data.Orders47", "Dev/Data/Orders47", "111111111111/Dev-Data/Orders47", "111111111111/eu-west-1/Dev-Data/Orders47",
			"Orders", "Data/Orders", "Dev/Data/Orders", "Dev/Data/Orders/Resource", "Dev-Data/Data/Orders", "111111111111/Dev/Data/Orders",
		},
		"Kid/Jobs5": {"Jobs5", "Kid/Jobs5", "Dev-Data~Kid/Jobs5", "Dev-Data~Kid.Jobs5", "Dev-Data / nested Kid/Data/Inner/Jobs", "Data/Inner/Jobs"},
		"Logs":      {"Logs"}, // a logical ID takes precedence over a construct with the same name
		"":          {"", "/", "Data", "Order", "Prod-Data/Orders47", "222222222222/Dev-Data/Orders47"},
	} {
		for _, address := range addresses {
			if r, ok, err := Find(devResources, address); err != nil || ok != (want != "") || r.Relative() != want {
				t.Errorf("%q is %q (%t, %v), want %q", address, r.Relative(), ok, err, want)
			}
		}
	}
}

func TestAnAddressOfTwoResourcesIsAnErrorThatListsUsableOnes(t *testing.T) {
	both := append(slices.Clone(devResources), Resource{prod, "Prod/Data", "Orders47", "Prod/Data/Orders/Resource"})
	const suggested = "222222222222/Prod-Data/Orders47"
	for _, address := range []string{"Orders47", "Data/Orders"} {
		_, _, one := Find(both, address)
		_, all := FindAll(both, address)
		if one == nil || all == nil || !strings.Contains(one.Error(), suggested) {
			t.Errorf("%s: got errors %v from Find and %v from FindAll; want both to fail, and Find to suggest %s", address, one, all, suggested)
		}
	}
	if r, _, err := Find(both, suggested); err != nil || r.Stack != prod {
		t.Errorf("Find(%q) = %+v, %v; want a resource of %v", suggested, r, err, prod)
	}
}

func TestAConstructPathCoversTheResourcesInIt(t *testing.T) {
	for address, want := range map[string]string{
		"Data/Orders": "Orders47 OrdersPolicy12", "Dev/Data/Orders/": "Orders47 OrdersPolicy12", "Orders47": "Orders47", "Dev/Data/Orders/Resource": "Orders47",
		"Data/Inner": "Kid/Jobs5", "Data": "", "Dev/Data": "", "Data/Ord": "",
	} {
		found, err := FindAll(devResources, address)
		var got []string
		for _, r := range found {
			got = append(got, r.Relative())
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s covers %q (%v), want %q", address, got, err, want)
		}
	}
}
