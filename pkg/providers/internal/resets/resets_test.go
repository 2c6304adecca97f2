package resets

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func object(t *testing.T, fields string) (out map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte("{"+fields+"}"), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// sent returns the properties in which the two sides of an update differ, with their new values.
func sent(t *testing.T, req provider.Request) string {
	t.Helper()
	text := func(v any) string {
		encoded, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return string(encoded)
	}

	changed := map[string]any{}
	for name, value := range req.Properties {
		if text(value) != text(req.Previous[name]) {
			changed[name] = value
		}
	}
	all := text(changed)
	return all[1 : len(all)-1]
}

func TestWhichResetsAreSent(t *testing.T) {
	const (
		subnet, queue, database, authorizer = "EC2::Subnet", "SQS::Queue", "RDS::DBInstance", "ApiGateway::Authorizer"

		public, private   = `"MapPublicIpOnLaunch":true`, `"MapPublicIpOnLaunch":false`
		plain, encrypted  = `"SqsManagedSseEnabled":false`, `"SqsManagedSseEnabled":true`
		key               = `"KmsMasterKeyId":"k"`
		ttl               = `"AuthorizerResultTtlInSeconds":`
		reachable, hidden = `"PubliclyAccessible":true`, `"PubliclyAccessible":false`
		custom, standard  = `"DBSubnetGroupName":"g"`, `"DBSubnetGroupName":"default"`
		role, member      = `"MonitoringRoleArn":"r"`, `"DBClusterIdentifier":"c"`
		monitored         = `"MonitoringInterval":60,` + role
	)
	for _, c := range []struct{ name, typeName, from, to, live, want string }{
		{"a removed setting", subnet, public, ``, public, private},
		{"the read lacks it", subnet, public, ``, ``, private},
		{"AWS has the default already", subnet, public, ``, private, ``},
		{"AWS has the default as text", subnet, public, ``, `"MapPublicIpOnLaunch":"false"`, ``},
		{"only the template had the default", subnet, private, ``, public, private},
		{"the template never had it", subnet, ``, ``, public, ``},
		{"a longer cache", authorizer, ttl + `3600`, ``, ttl + `3600`, ttl + `300`},
		{"a shorter cache", authorizer, ttl + `0`, ``, ttl + `0`, ``},
		{"a cache that was shortened by hand", authorizer, ttl + `3600`, ``, ttl + `0`, ``},
		{"an unencrypted queue", queue, plain, ``, plain, encrypted},
		{"a queue that keeps its key", queue, plain + "," + key, key, plain + "," + key, ``},
		{"a queue that loses its key", queue, plain + "," + key, ``, plain + "," + key, encrypted},
		{"a queue that got a key by hand", queue, plain, ``, plain + "," + key, ``},
		{"a database in a custom group", database, reachable + "," + custom, custom, reachable, hidden},
		{"a database in the default group", database, reachable + "," + standard, standard, reachable, ``},
		{"a private database without a group", database, hidden, ``, hidden, ``},
		{"an instance of Aurora", database, reachable + `,"Engine":"aurora-mysql"`, `"Engine":"aurora-mysql"`, reachable + "," + custom, hidden},
		{"monitoring goes with its role", database, monitored, ``, monitored, `"MonitoringInterval":0`},
		{"the monitoring role stays", database, monitored, role, monitored, ``},
		{"the cluster may monitor its member", database, monitored + "," + member, member, monitored, ``},
		{"a cluster's monitoring", "RDS::DBCluster", monitored, ``, monitored, `"MonitoringInterval":0`},
		{
			"a field of an object", "EC2::Instance", `"MetadataOptions":{"HttpTokens":"required","HttpProtocolIpv6":"enabled"}`,
			`"MetadataOptions":{"HttpTokens":"required"}`, ``, `"MetadataOptions":{"HttpProtocolIpv6":"disabled","HttpTokens":"required"}`,
		},
		{
			"the other fields of a removed object keep their live values", "EC2::Instance",
			`"MetadataOptions":{"HttpTokens":"optional","InstanceMetadataTags":"enabled"}`, ``,
			`"MetadataOptions":{"HttpTokens":"required","InstanceMetadataTags":"enabled"}`,
			`"MetadataOptions":{"HttpTokens":"required","InstanceMetadataTags":"disabled"}`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			req := provider.Request{Type: "AWS::" + c.typeName, Previous: object(t, c.from), Properties: object(t, c.to)}

			if got := sent(t, Apply(req, object(t, c.live))); got != c.want {
				t.Errorf("the update sends %s, want %s", got, c.want)
			}
		})
	}
}

func TestARollbackPrefersTheFormerValue(t *testing.T) {
	req := provider.Request{
		Type: "AWS::IAM::Role", Undoing: true, Previous: object(t, `"MaxSessionDuration":43200`), Former: object(t, `"MaxSessionDuration":7200`),
	}

	if got := sent(t, Apply(req, nil)); got != "" {
		t.Errorf("the rollback resets %s", got)
	}
}
