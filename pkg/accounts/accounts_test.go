package accounts

import "testing"

func TestEachAccountAndRegionHasOneCloudControlClient(t *testing.T) {
	a := &Accounts{Own: "1"}
	first := a.cloudControl("1", "r")
	if a.cloudControl("1", "r") != first || a.cloudControl("1", "s") == first {
		t.Error("there is not one client for each account and region")
	}
}
