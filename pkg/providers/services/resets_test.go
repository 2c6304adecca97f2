package services

import (
	"strings"
	"testing"
)

// The conformance cases can't remove these settings: they lie in a list, go only with another property, or no emulator has them. Nor can they see how a
// request spells a value.
func TestWhatAForcedResetSends(t *testing.T) {
	const (
		traced    = `{"RestApiId":"a","MethodSettings":[{"DataTraceEnabled":true,"LoggingLevel":"INFO","MetricsEnabled":true,"ThrottlingBurstLimit":5}]}`
		throttled = `{"RestApiId":"a","MethodSettings":[{"ThrottlingBurstLimit":5}]}`
		monitored = `{"MonitoringInterval":60,"MonitoringRoleArn":"r"}`
		interval  = "<MonitoringInterval>60</MonitoringInterval>"
	)
	for _, c := range []struct{ name, typeName, from, to, response, sends string }{
		{
			"the settings of a method", "ApiGateway::Stage", traced, throttled,
			`{"methodSettings":{"*/*":{"dataTraceEnabled":true,"loggingLevel":"INFO","metricsEnabled":true}}}`,
			`dataTrace","value":"false" loglevel","value":"OFF" metrics/enabled","value":"false" !throttling`,
		},
		{
			"a method that has some defaults already", "ApiGateway::Stage", traced, throttled,
			`{"methodSettings":{"*/*":{"dataTraceEnabled":true,"loggingLevel":"OFF","metricsEnabled":false}}}`, "dataTrace !loglevel !metrics",
		},
		{
			"tracing, whose false the SDK omits", "StepFunctions::StateMachine", `{"RoleArn":"r","TracingConfiguration":{"Enabled":true}}`,
			`{"RoleArn":"r"}`, `{}`, `"tracingConfiguration":{"enabled":false}`,
		},
		{"an instance's monitoring", "RDS::DBInstance", monitored, `{}`, availableInstance(interval), "MonitoringInterval=0 !MonitoringRoleArn"},
		{"a cluster's monitoring", "RDS::DBCluster", monitored, `{}`, availableDBCluster(interval), "MonitoringInterval=0 !MonitoringRoleArn"},
		{"a database without monitoring", "RDS::DBInstance", monitored, `{}`, availableInstance("<MonitoringInterval>0</MonitoringInterval>"), "!Modify"},
		{
			"a VPN endpoint", "EC2::ClientVpnEndpoint", `{"SplitTunnel":true,"DisconnectOnSessionTimeout":false}`, `{}`,
			"<R><clientVpnEndpoint><item></item></clientVpnEndpoint></R>",
			"SplitTunnel=false DisconnectOnSessionTimeout=true",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			sent := writesOf(t, updating("AWS::"+c.typeName, "x", c.from, c.to), c.response)

			exchange{call: "the update", sends: c.sends}.checkSent(t, "", strings.Join(sent, " "))
		})
	}
}
