package cloud

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// callerWorld is a world whose user may do nothing but assume the roles whose ARNs end in role.
func callerWorld(t *testing.T, role string) *world {
	return newWorld(t, map[string]func(call) (string, error){
		"AssumeRole": func(c call) (string, error) {
			if !strings.HasSuffix(c.form.Get("RoleArn"), role) {
				return "", failure{"AccessDenied"}
			}
			return roleResponse, nil
		},
		"DescribeAvailabilityZones": func(c call) (string, error) {
			if c.key != "ROLE" {
				return "", failure{"UnauthorizedOperation"}
			}
			return zonesResponse, nil
		},
	})
}

func TestADeniedLookupUsesTheReadOnlyRole(t *testing.T) {
	for _, account := range []string{own, foreign} {
		for _, props := range []string{`{}`, `{` + lookupRole + `}`} {
			for _, path := range []string{"/", "/platform/"} {
				w := callerWorld(t, account+":role"+path+"slipway-read-only")
				w.roles.Path = func(context.Context) string { return "/platform/" }
				got, err := w.lookupIn(t, account, "availability-zones", props)
				wantJSON(t, got, err, `["eu-west-1a", "eu-west-1b"]`)
				if c := w.last(t, "DescribeAvailabilityZones"); c.region != region || len(w.reported) > 0 {
					t.Errorf("the lookup went to %s, with the notices %q", c.region, w.reported)
				}
			}
		}
	}
}

func TestWithoutTheReadOnlyRoleTheErrorHasTheAdministratorsCommand(t *testing.T) {
	for _, account := range []string{own, foreign} {
		_, err := callerWorld(t, "none").lookupIn(t, account, "availability-zones", `{`+lookupRole+`}`)
		want := "administrator of account " + account + " to run `slipway onboard --reader arn:aws-cn:iam::" + own + ":user/ann --region us-west-2`"
		var advice interface{ Next() string }
		if !errors.As(err, &advice) || !strings.Contains(advice.Next(), want) {
			t.Errorf("got %v, want the advice %q", err, want)
		}
	}
}

func TestTheReadOnlyRoleIsNotAdvisedForCloudControl(t *testing.T) {
	w := callerWorld(t, "slipway-read-only")
	got, err := w.lookupIn(t, foreign, "cc-api-provider", `{`+lookupRole+`}`)
	wantError(t, got, err, "role/look-")
	if role := w.last(t, "AssumeRole").form.Get("RoleArn"); strings.Contains(role, "slipway-read-only") {
		t.Errorf("the lookup has assumed %s", role)
	}
}
