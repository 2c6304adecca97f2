package moves

import "testing"

func TestACounterpartDiffersAsTheTargetsDo(t *testing.T) {
	for _, c := range [][4]string{
		{"App-dev", "Shop-dev", "Shop-prod", "App-prod"},
		{"dev-App", "dev-Shop", "pr-12-Shop", "pr-12-App"},
		{"AppProd", "ShopProd", "ShopPreprod", "AppPreprod"},
		{"App", "Shop", "Shop-prod", "App-prod"},
		{"App", "Shop", "Prod-Shop", "Prod-App"},
		{"App-dev", "Shop-dev", "Billing-dev", ""},
		{"App-dev", "Shop-dev", "Billing", ""},
		{"Shop-dev", "Shop-dev", "Shop-prod", ""},
	} {
		if got := counterpart(c[0], c[1], c[2]); got != c[3] {
			t.Errorf("%s leads to %s, and %q to %s, want %q", c[0], c[1], got, c[2], c[3])
		}
	}
}
