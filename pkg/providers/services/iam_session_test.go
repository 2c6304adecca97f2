package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
)

var roleWithLongSessions = exchange{"GetRole", "", "<Role><RoleName>r</RoleName><MaxSessionDuration>7200</MaxSessionDuration></Role>"}

func TestARoleLosesItsRemovedSessionDurationAndDescription(t *testing.T) {
	reset := exchange{"GetRole", "", "<Role><RoleName>r</RoleName><MaxSessionDuration>3600</MaxSessionDuration></Role>"}

	runScript(t, updating("AWS::IAM::Role", "r", `{"Description": "d", "MaxSessionDuration": 7200}`, `{}`), "",
		roleWithLongSessions, exchange{"UpdateRole", "Description=& MaxSessionDuration=3600", "<R><UpdateRoleResult/></R>"}, reset)
}

func TestARollbackRestoresTheSessionDurationOfARole(t *testing.T) {
	req := rollingBack("AWS::IAM::Role", "r", `{"MaxSessionDuration": 43200}`, `{}`)
	req.Former = sdktest.Object(`{"MaxSessionDuration": 7200}`)

	runScript(t, req, "", exchange{"UpdateRole", "MaxSessionDuration=7200", "<R><UpdateRoleResult/></R>"}, roleWithLongSessions)
}
