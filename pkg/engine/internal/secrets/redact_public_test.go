package secrets

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const userReference = "{{resolve:secretsmanager:postgres-login:SecretString:username::}}"

func TestAResponseKeepsItsPublicText(t *testing.T) {
	named := map[string]string{"postgres": userReference}
	m := redactingProvider{
		redactor: secret.NewRedactor([]any{"marker-password"}, named), named: named, physicalID: "data-postgres9",
		expressions: object{"Engine": "aurora-postgresql", "MasterUsername": userReference},
	}
	in := object{"Host": "data-postgres9.rds", "Engine": "aurora-postgresql", "MasterUsername": "postgres", "URL": "postgres:marker-password@data-postgres9"}
	want := object{"Host": "data-postgres9.rds", "Engine": "aurora-postgresql", "MasterUsername": userReference, "URL": userReference + ":***@data-postgres9"}
	if d := cmp.Diff(want, m.read(in)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	m.expressions["Description"] = "marker-password"
	got := m.failure(errors.New("aurora-postgresql rejects the password marker-password")).Error()
	if !strings.Contains(got, "aurora-postgresql rejects the password ***") {
		t.Errorf("the error is %q", got)
	}
}

func TestARepairTakesOnlyPublicTextFromARead(t *testing.T) {
	for name, c := range map[string]struct {
		id, stored, live, want string
		read                   bool
	}{
		"a host":                  {"data-postgres9", "data-" + userReference + "9.rds", "data-postgres9.rds", "data-postgres9.rds", true},
		"a NoEcho user name":      {"data-postgres9", "data-***9.rds", "data-postgres9.rds", "data-postgres9.rds", true},
		"an ID that is the name":  {"postgres", userReference + ".rds", "postgres.rds", "postgres.rds", true},
		"a host after a password": {"data-postgres9", "u:***@data-***9", "u:rotated@data-postgres9", "u:***@data-postgres9", true},
		"a secret in a host":      {"db", "***.rds", "rotated.rds", "***.rds", true},
		"another value":           {"data-postgres9", "data-***9.rds", "secret/data-postgres9.rds", "data-***9.rds", true},
		"a password":              {"db", "u:***@host", "u:rotated@host", "u:***@host", false},
		"a whole secret":          {"postgres", "***", "postgres", "***", false},
	} {
		t.Run(name, func(t *testing.T) {
			r := &state.Resource{ResourceType: "AWS::RDS::DBCluster", PhysicalID: c.id, Attributes: object{"Value": c.stored}}
			if read := len(CorruptedAttributes(r)) > 0; read != c.read {
				t.Errorf("the resource is read: %t", read)
			}
			got := RepairOf(r, provider.Snapshot{Attributes: object{"Value": c.live}}).Apply(r).Attributes["Value"]
			if got != c.want || r.Attributes["Value"] != c.stored {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
