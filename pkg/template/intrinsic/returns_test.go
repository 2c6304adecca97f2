package intrinsic_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// returnsFile lists the Ref value of each type, with its documentation page.
const returnsFile = "../../../internal/tools/schemagen/returns.tsv"

// The test gives each of a resource's properties and attributes a different value, so the table in returns.tsv is enough to determine the
// expected Ref.
func TestRefAndGetAttGiveWhatTheTableSays(t *testing.T) {
	body, err := os.ReadFile(returnsFile)
	if err != nil {
		t.Fatal(err)
	}
	scope := &intrinsic.Scope{Pseudo: intrinsic.PseudoFor("123456789012", "eu-west-1", "S"), Schema: schema.Lookup}
	several, parts := 0, 0
	for _, line := range strings.Split(string(body), "\n") {
		name, rest, row := strings.Cut(line, "\t")
		ref, _, _ := strings.Cut(rest, "\t")
		typ, known := schema.Lookup(name)
		// Skip AWS::Events::Rule, whose Ref consists of two names taken from its ARN identifier. TestRefGivesWhatTheTypeDocuments covers that
		// type.
		if !row || strings.HasPrefix(line, "#") || !known || len(typ.PrimaryIdentifier) == 0 || name == "AWS::Events::Rule" {
			continue
		}
		r := intrinsic.Resource{Type: name, Attributes: map[string]any{}}
		values := map[string]string{}
		var id []string
		for i, path := range typ.PrimaryIdentifier {
			values[path] = valueOf(path, i)
			id = append(id, values[path])
		}
		r.PhysicalID = strings.Join(id, "|")
		for i, path := range typ.RefPaths() {
			if values[path] == "" {
				values[path] = valueOf(path, 10+i)
				r.Attributes[path] = values[path]
			}
		}
		want := expected(ref, values)
		got, ok := intrinsic.Ref(scope, r)
		if !ok || got != want {
			t.Errorf("Ref of %s %s is %v, want %s: %s", name, r.PhysicalID, got, ref, want)
		}
		for path, value := range values {
			if typ.Attributes[path] == nil {
				continue
			}
			if got, ok := intrinsic.Attribute(scope, r, path); !ok || got != value {
				t.Errorf("%s of %s %s is %v, want %s", path, name, r.PhysicalID, got, value)
			}
		}
		if len(id) > 1 {
			several++
			if !slices.Equal(typ.RefPaths(), typ.PrimaryIdentifier) {
				parts++
			}
		}
	}
	if several < 300 || parts < 80 {
		t.Errorf("%d types have an identifier of several values, of %d Ref is something else: is the table complete?", several, parts)
	}
}

// valueOf returns a made-up value in the format that a property's name implies, such as an ARN for "RoleArn".
func valueOf(path string, i int) string {
	switch {
	case strings.HasSuffix(strings.ToUpper(path), "ARN"):
		return fmt.Sprintf("arn:aws:x:::value%d", i)
	case strings.HasSuffix(path, "Url"):
		return fmt.Sprintf("https://value%d", i)
	case path == "CatalogId":
		return "123456789012"
	}
	return fmt.Sprintf("value%d", i)
}

// expected returns the expected Ref value. It fills the given values into a pattern from returns.tsv, such as "A|B" or "${A}/${B}".
func expected(ref string, values map[string]string) string {
	if strings.Contains(ref, "${") {
		for path, value := range values {
			ref = strings.ReplaceAll(ref, "${"+path+"}", value)
		}
		return ref
	}
	paths := strings.Split(ref, "|")
	for i, path := range paths {
		paths[i] = values[path]
	}
	return strings.Join(paths, "|")
}

func TestAWriteOnlyPropertyIsNotAnAttribute(t *testing.T) {
	db := intrinsic.Resource{Type: "AWS::RDS::DBInstance", PhysicalID: "db", Properties: map[string]any{"MasterUserPassword": "x", "Engine": "mysql"}}
	if v, ok := intrinsic.Attribute(&intrinsic.Scope{}, db, "MasterUserPassword"); ok {
		t.Errorf("it reads %v", v)
	}
	if v, _ := intrinsic.Attribute(&intrinsic.Scope{}, db, "Engine"); v != "mysql" {
		t.Errorf("Engine is %v", v)
	}
}

func TestAGeneratedNameIsReadFromWhatWasObserved(t *testing.T) {
	group := intrinsic.Resource{Type: "AWS::EC2::SecurityGroup", PhysicalID: "sg-1", Observed: map[string]any{"GroupName": "S-Group-1X"}}
	if v, _ := intrinsic.Attribute(&intrinsic.Scope{}, group, "GroupName"); v != "S-Group-1X" {
		t.Errorf("GroupName is %v", v)
	}
	group.Properties = map[string]any{"GroupName": "mine"}
	if v, _ := intrinsic.Attribute(&intrinsic.Scope{}, group, "GroupName"); v != "mine" {
		t.Errorf("GroupName is %v, want the template's", v)
	}
}
