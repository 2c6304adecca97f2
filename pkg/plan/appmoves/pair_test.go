package appmoves

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// kinds has the resources of the tests. A function's role is not known until that role is paired.
var kinds = map[string]state.Resource{
	"table":  {ResourceType: "AWS::DynamoDB::Table", Properties: map[string]any{"BillingMode": "PAY_PER_REQUEST"}},
	"named":  {ResourceType: "AWS::DynamoDB::Table", Properties: map[string]any{"TableName": "orders"}},
	"bucket": {ResourceType: "AWS::S3::Bucket"},
	"policy": {ResourceType: "AWS::S3::BucketPolicy", Properties: map[string]any{"Bucket": intrinsic.Unknown{Refs: []string{"Bucket"}}}},
	"role":   {ResourceType: "AWS::IAM::Role", Properties: map[string]any{"Path": "/"}},
	"reads":  {ResourceType: "AWS::Lambda::Function", Properties: map[string]any{"Handler": "read", "Role": intrinsic.Unknown{Refs: []string{"Role"}}}},
	"writes": {ResourceType: "AWS::Lambda::Function", Properties: map[string]any{"Handler": "write", "Role": intrinsic.Unknown{Refs: []string{"Role"}}}},
}

// candidatesOf reads resources such as "Orders:table Dev@Carts:table".
func candidatesOf(text string) (list []Candidate) {
	for _, one := range strings.Fields(text) {
		path, kind, _ := strings.Cut(one, ":")
		stage, below, inStage := strings.Cut(path, "@")
		if !inStage {
			stage, below = "", path
		}
		entry := kinds[kind]
		list = append(list, Candidate{
			Resource: moves.Resource{Stack: stage + "S", LogicalID: below, Type: entry.ResourceType, Path: path}, Stage: stage,
			Address: moves.Address{Stack: stage + "S", Path: below}, Entry: &entry, Stateful: slices.Contains([]string{"table", "named", "bucket"}, kind),
		})
	}
	return list
}

func TestPair(t *testing.T) {
	evidence := []string{Given: "given", ByName: "name", ByProperties: "properties", ByPath: "path", Likely: "likely", OnlyOfType: "only"}
	for name, c := range map[string]struct{ removed, added, want string }{
		"equal tables don't cross":           {"Orders:table Carts:table", "Shop/Carts:table Shop/Orders:table", "Carts>Shop/Carts(properties) Orders>Shop/Orders(properties)"},
		"equal candidates are no pair":       {"A:table B:table", "C:table D:table", ""},
		"a name comes before a path":         {"Orders:named", "Shop/Orders:table Sales:named", "Orders>Sales(name)"},
		"Stages don't cross":                 {"Dev@A:table Prod@A:table", "Prod@B:table Dev@B:table", "Dev@A>Dev@B(properties) Prod@A>Prod@B(properties)"},
		"a default bucket has only its path": {"Files:bucket", "Shop/Files:bucket", "Files>Shop/Files(path)"},
		"a policy does not pair two buckets": {"Logs:bucket Logs/Policy:policy", "Files:bucket Files/Policy:policy", "Logs>Files(likely)"},
		"the only stores of a type":          {"Logs:bucket", "Files:bucket", "Logs>Files(likely)"},
		"Resource and Default are no ends":   {"A/Default:bucket B:bucket", "C/Default:bucket D:bucket", ""},
		"a wrap decides between equal ends":  {"T:table Q:role", "W/T:table W/Extra/T:table W/Q:role", "Q>W/Q(properties) T>W/T(properties)"},
		"a function follows its only role":   {"A:reads A/Role:role", "X:writes X/Role:role", "A/Role>X/Role(properties) A>X(path)"},
		"equal roles follow their functions": {
			"A:reads A/Role:role B:writes B/Role:role", "Y:writes Y/Role:role X:reads X/Role:role",
			"A/Role>X/Role(properties) A>X(properties) B/Role>Y/Role(properties) B>Y(properties)",
		},
	} {
		removed, added := candidatesOf(c.removed), candidatesOf(c.added)
		matches, _ := Pair(removed, added, nil)
		var got []string
		for _, m := range matches {
			got = append(got, fmt.Sprintf("%s>%s(%s)", removed[m.Removed].Path, added[m.Added].Path, evidence[m.Evidence]))
		}
		slices.Sort(got)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
