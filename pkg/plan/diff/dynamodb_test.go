package diff

import (
	"strings"
	"testing"
)

func TestAnIndexWithOtherKeysOrAnotherProjectionIsRebuilt(t *testing.T) {
	index := func(name, key, projection string) string {
		return `"GlobalSecondaryIndexes":[{"IndexName":"` + name + `","KeySchema":[{"AttributeName":"` + key + `","KeyType":"HASH"}],"Projection":` + projection + `}]`
	}
	include := func(attributes string) string {
		return `{"ProjectionType":"INCLUDE","NonKeyAttributes":[` + attributes + `]}`
	}
	from := index("one", "k", include(`"a","b"`))
	for _, c := range []struct{ name, to, want string }{
		{"another key", index("one", "other", include(`"a","b"`)), "one"},
		{"another kind of projection", index("one", "k", `{"ProjectionType":"ALL"}`), "one"},
		{"another attribute", index("one", "k", include(`"a","c"`)), "one"},
		{"the attributes in another order", index("one", "k", include(`"b","a"`)) + `,"TableClass":"STANDARD"`, ""},
		{"another name", index("two", "other", `{"ProjectionType":"ALL"}`), ""},
	} {
		for _, typeName := range []string{"DynamoDB::Table", "DynamoDB::GlobalTable"} {
			result, _ := change(t, single(typeName, from), single(typeName, c.to))
			got := result.Changes[0]
			if strings.Join(got.RebuiltIndexes, " ") != c.want || c.want != "" && !got.Destructive() {
				t.Errorf("%s, %s: %v are rebuilt, want %q; destructive is %t", typeName, c.name, got.RebuiltIndexes, c.want, got.Destructive())
			}
		}
	}
}

func TestTheAttributeOfAnEnabledTTLCanNotBeChanged(t *testing.T) {
	ttl := func(attribute, enabled string) string {
		return single("DynamoDB::Table", `"TimeToLiveSpecification":{"AttributeName":"`+attribute+`","Enabled":`+enabled+`}`)
	}
	for _, c := range []struct {
		from, to string
		rejected bool
	}{
		{ttl("old", "true"), ttl("new", "true"), true},
		{ttl("old", "true"), ttl("old", "false"), false},
		{ttl("old", "false"), ttl("new", "true"), false},
	} {
		if _, diags := change(t, c.from, c.to); diags.HasErrors() != c.rejected {
			t.Errorf("from %s to %s: %v", c.from, c.to, diags)
		}
	}
}
