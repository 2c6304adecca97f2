package drift

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestHowALiveValueDepartsFromTheDeclaredOne(t *testing.T) {
	kinds := map[Kind]string{Defaulted: "defaulted", Respelled: "respelled", Extended: "extended", Missing: "missing", Different: "different"}
	rules := func(fields string) string { return `"LifecycleConfiguration":{"Rules":[{"Id":"r",` + fields + `}]}` }
	origins := func(list string) string {
		return `"CorsConfiguration":{"CorsRules":[{"AllowedOrigins":[` + list + `]}]}`
	}
	const tag = `{"Key":"a","Value":"1"}`
	for name, c := range map[string]struct{ typeName, declared, live, want, rest string }{
		"a field beside a write-only one": {"S3::Bucket", rules(`"ExpirationInDays":3650`), rules(`"ExpirationInDays":30`), "different", ""},
		"a write-only field":              {"S3::Bucket", rules(`"NoncurrentVersionExpirationInDays":1`), rules(`"Status":"Enabled"`), "", ""},
		"a property that is not set":      {"S3::Bucket", rules(`"ExpirationInDays":1`), ``, "missing", ""},
		"a field that is off":             {"S3::Bucket", rules(`"Enabled":false,"Prefix":"a"`), rules(`"Prefix":"a"`), "", ""},
		"another notation":                {"SQS::Queue", `"DelaySeconds":5`, `"DelaySeconds":"5.0"`, "defaulted", ""},
		"another case":                    {"S3::Bucket", rules(`"Prefix":"logs"`), rules(`"Prefix":"Logs/"`), "respelled", ""},
		"a value for an empty string":     {"SNS::Topic", `"DisplayName":""`, `"DisplayName":"a"`, "respelled", ""},
		"another empty object":            {"WAFv2::WebACL", `"DefaultAction":{"Block":{}}`, `"DefaultAction":{"Allow":{}}`, "respelled", ""},
		"another order":                   {"S3::Bucket", origins(`"a","b"`), origins(`"b","a"`), "", ""},
		"an extra item":                   {"S3::Bucket", origins(`"a"`), origins(`"b","a"`), "extended", origins(`"a"`)},
		"another item":                    {"S3::Bucket", origins(`"a"`), origins(`"b"`), "different", ""},
		"another policy":                  {"IAM::Role", `"ManagedPolicyArns":["a"]`, `"ManagedPolicyArns":["b"]`, "different", `"ManagedPolicyArns":[]`},
		"a role's only policy":            {"IAM::Role", ``, `"ManagedPolicyArns":["b"]`, "extended", `"ManagedPolicyArns":[]`},
		"an extra tag":                    {"SQS::Queue", `"Tags":[` + tag + `]`, `"Tags":[{"Key":"b","Value":"2"},` + tag + `]`, "", `"Tags":[` + tag + `]`},
		"a tag of AWS":                    {"SQS::Queue", `"Tags":[` + tag + `]`, `"Tags":[{"Key":"aws:b","Value":"2"},` + tag + `]`, "", ""},
		"a tag with another value":        {"SQS::Queue", `"Tags":[` + tag + `]`, `"Tags":[{"Key":"a","Value":"2"}]`, "different", ""},
		"a root volume":                   {"EC2::Instance", `"Volumes":[{"Device":"/dev/sdf"}]`, `"Volumes":[{"Device":"/dev/xvda"},{"Device":"/dev/sdf"}]`, "defaulted", ""},
		"an extra action in a document": {
			"SQS::QueuePolicy", `"PolicyDocument":{"Statement":[{"Action":"a"}]}`, `"PolicyDocument":"{\"Statement\":[{\"Action\":[\"a\",\"b\"]}]}"`,
			"extended", `"PolicyDocument":"{\"Statement\":[{\"Action\":[\"a\"]}]}"`,
		},
		"a rule with another description": {
			"EC2::SecurityGroup", `"SecurityGroupIngress":[{"FromPort":22,"Description":"a"}]`, `"SecurityGroupIngress":[{"FromPort":22,"Description":"b"}]`, "different", "",
		},
	} {
		got := subject(t, c.typeName, c.declared, c.live).CompareDeclared(parsed(t, c.live))
		var found []string
		for _, m := range got.Mismatches {
			found = append(found, kinds[m.Kind])
		}
		rest := map[string]any{}
		for property, extra := range got.Extra {
			rest[property] = extra.Rest
		}
		if strings.Join(found, " ") != c.want || text(rest) != text(parsed(t, c.rest)) {
			t.Errorf("%s: got %q and the rest %s, want %q and {%s}", name, found, text(rest), c.want, c.rest)
		}
	}
}

func TestWhichUpdatesMayRemoveAnExtraItem(t *testing.T) {
	const statements = "Policies.*.PolicyDocument.Statement"
	for name, c := range map[string]struct {
		path, changed, unsettled string
		route                    provider.Route
		want                     bool
	}{
		"an SDK provider attaches policies one by one": {"ManagedPolicyArns", "ManagedPolicyArns", "", provider.RouteSDK, false},
		"Cloud Control writes the whole list":          {"ManagedPolicyArns", "ManagedPolicyArns", "", provider.RouteCloudControl, true},
		"a policy is written as a whole":               {statements, "Policies", "", provider.RouteSDK, true},
		"another property changes":                     {statements, "Description", "", provider.RouteSDK, false},
		"an update has failed halfway":                 {"ManagedPolicyArns", "ManagedPolicyArns", "ManagedPolicyArns", provider.RouteSDK, true},
	} {
		s := subject(t, "IAM::Role", ``, ``)
		s.UnsettledProperties = strings.Fields(c.unsettled)
		SetExtraPaths(s.Resource, []string{c.path})
		if got := s.ExtraAtRisk([]string{c.changed}, c.route); (len(got) > 0) != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAnExtraPolicyOutlivesAnUpdateAsDrift(t *testing.T) {
	before := subject(t, "IAM::Role", `"ManagedPolicyArns":["a"]`, "=")
	SetExtraPaths(before.Resource, []string{"ManagedPolicyArns"})
	if got := before.CompareDeclared(parsed(t, `"ManagedPolicyArns":["admin"]`)).Extra["ManagedPolicyArns"].Overwritten; text(got) != "[]" {
		t.Errorf("an update would overwrite %v, want no policy", got)
	}
	for live, want := range map[string][]string{`["a","b","admin"]`: {"ManagedPolicyArns"}, `["a","b"]`: nil} {
		after := subject(t, "IAM::Role", `"ManagedPolicyArns":["a","b"]`, `"ManagedPolicyArns":`+live)
		now := maps.Clone(after.ObservedProperties)
		before.AfterUpdate(after.Resource)
		AfterUpdate(nil, before.Resource, after.Resource, nil, nil)
		found, _ := after.Compare(now)
		if !slices.Equal(Properties(found), want) || !slices.Equal(ExtraPaths(after.Resource), want) {
			t.Errorf("with %s, the drift is %v and the paths are %q, want %q", live, found, ExtraPaths(after.Resource), want)
		}
	}
}
