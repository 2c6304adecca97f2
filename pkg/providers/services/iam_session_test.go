package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
)

var roleWithLongSessions = exchange{"GetRole", "", "<Role><RoleName>r</RoleName><MaxSessionDuration>7200</MaxSessionDuration></Role>"}

func TestARoleKeepsItsRemovedSessionDurationAndLosesItsDescription(t *testing.T) {
	runScript(t, updating("AWS::IAM::Role", "r", `{"Description": "d", "MaxSessionDuration": 7200}`, `{}`), "",
		exchange{"UpdateRole", "Description=& !MaxSessionDuration", "<R><UpdateRoleResult/></R>"}, roleWithLongSessions)
}

func TestARollbackRestoresTheSessionDurationOfARole(t *testing.T) {
	req := rollingBack("AWS::IAM::Role", "r", `{"MaxSessionDuration": 43200}`, `{}`)
	req.Former = sdktest.Object(`{"MaxSessionDuration": 7200}`)

	runScript(t, req, "", exchange{"UpdateRole", "MaxSessionDuration=7200", "<R><UpdateRoleResult/></R>"}, roleWithLongSessions)
}
