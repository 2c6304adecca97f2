package main

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
)

func TestTheReadOnlyRoleIsDeniedEveryLogGroup(t *testing.T) {
	groups := 0
	for id, r := range readTemplate(t).Resources {
		if r.Type != "AWS::Logs::LogGroup" {
			continue
		}
		groups++
		if name := strings.ReplaceAll(rendered(r.Properties["LogGroupName"]), "[NamePrefix]", "any-name"); !readonlyrole.DeniesLogGroup(name) {
			t.Errorf("the read-only role is not denied %s, the log group %s", name, id)
		}
	}
	if groups == 0 {
		t.Error("the template has no log group")
	}
}
