package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// postgres returns a template with a cluster that has the credentials which the CDK writes by default.
func postgres(more ...string) string {
	field := func(key string) string {
		return `{"Fn::Sub": "{{resolve:secretsmanager:${Secret}:SecretString:` + key + `::}}"}`
	}
	secret := `"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"GenerateSecretString":
		{"SecretStringTemplate": "{\"username\": \"postgres\"}", "GenerateStringKey": "password", "ExcludePunctuation": true}}}`
	cluster := `"Postgres": {"Type": "AWS::RDS::DBCluster", "Properties": {"Engine": "aurora-postgresql",
		"MasterUsername": ` + field("username") + `, "MasterUserPassword": ` + field("password") + `}}`
	return referenceKind{weak: true}.passing("Data", "Host", postgresHost, append(more, secret, cluster)...)
}

const postgresHost = `{"Fn::GetAtt": ["Postgres", "Endpoint.Address"]}`

func TestTheHostOfADatabaseNamedPostgres(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", postgres())
	w.expect(0, deployAll)
	id := w.liveOf("AWS::RDS::DBCluster")[0]
	w.expect(0, "outputs Data OutHost", id, "!resolve")

	// This is what 0.6.0 has stored. The user name has changed since, so the reference no longer resolves to the missing text.
	states := locate.StatesOf(w.plane)
	all, err := states.List(w.Context())
	if err != nil {
		t.Fatal(err)
	}
	rec, _, err := states.Of(all[0]).Load(w.Context())
	if err != nil {
		t.Fatal(err)
	}
	host := fmt.Sprint(rec.Outputs["OutHost"])
	corrupt := func(leaf any) any {
		if text, ok := leaf.(string); ok {
			return strings.ReplaceAll(text, "postgres", "{{resolve:secretsmanager:gone:SecretString:username::}}")
		}
		return leaf
	}
	rec.Outputs["OutHost"] = corrupt(host)
	rec.Resources["Postgres"].Attributes = jsonvalue.Map(rec.Resources["Postgres"].Attributes, corrupt).(map[string]any)
	body, err := rec.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	w.write("state.json", string(body))
	w.expect(0, "state push Data "+w.app+"/state.json --yes")
	w.expect(0, "outputs Data OutHost", "resolve")

	w.synth("Data", postgres(valueUser(postgresHost)))
	w.expect(0, deployAll)
	w.wantUserValue(host)
	w.expect(0, "outputs Data OutHost", host)
	w.expect(0, "state pull Data", "!gone")
	w.expect(0, "diff --all --fail")
}
