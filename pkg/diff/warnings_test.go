package diff

import (
	"strings"
	"testing"
)

// single is a template with the resource R.
func single(typeName, properties string) string {
	return `{"R":{"Type":"AWS::` + typeName + `","Properties":{` + properties + `}}}`
}

func TestThePlanWarnsOfWhatAnUpdateDoesNotShow(t *testing.T) {
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"removed settings of a database", "RDS::DBInstance", `"MultiAZ":true,"DeletionProtection":true`, ``, "R keeps its current DeletionProtection, MultiAZ"},
		{"a setting that is turned off", "RDS::DBInstance", `"DeletionProtection":true`, `"DeletionProtection":false`, ""},
		{"the backups of a cluster", "RDS::DBCluster", `"BackupRetentionPeriod":35`, ``, "R will keep its backups for only 1 day"},
		{"a parameter", "RDS::DBParameterGroup", `"Parameters":{"a":"1"}`, `"Parameters":{"a":"2"}`, "static parameters of R take effect only after a reboot"},
		{"the tags of a parameter group", "RDS::DBParameterGroup", `"Parameters":{"a":"1"}`, `"Parameters":{"a":"1"},"Tags":[{"Key":"k","Value":"v"}]`, ""},
		{"elastic throughput", "EFS::FileSystem", `"ThroughputMode":"elastic"`, ``, "R keeps its current ThroughputMode"},
		{"provisioned throughput", "EFS::FileSystem", `"ThroughputMode":"provisioned"`, ``, ""},
		{"a listener with TLS", "ElasticLoadBalancingV2::Listener", `"Protocol":"HTTPS","SslPolicy":"p"`, `"Protocol":"HTTPS"`, "R keeps its current SslPolicy"},
		{"a listener that gives up TLS", "ElasticLoadBalancingV2::Listener", `"Protocol":"HTTPS","SslPolicy":"p"`, `"Protocol":"HTTP"`, ""},
	} {
		_, diags := change(t, single(c.typeName, c.from), single(c.typeName, c.to))
		var summaries []string
		for _, d := range diags {
			summaries = append(summaries, d.Summary)
		}
		if got := strings.Join(summaries, "; "); got != c.want || diags.HasErrors() {
			t.Errorf("%s: the diagnostics are %q, want the warning %q", c.name, got, c.want)
		}
	}
}
