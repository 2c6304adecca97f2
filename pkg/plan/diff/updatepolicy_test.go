package diff

import "testing"

func TestANewVersionReplacesADomainUnlessItsPolicyEnablesUpgrades(t *testing.T) {
	for _, domain := range []struct{ typeName, property, from, to string }{
		{"AWS::Elasticsearch::Domain", "ElasticsearchVersion", "7.9", "7.10"},
		{"AWS::OpenSearchService::Domain", "EngineVersion", "OpenSearch_2.17", "OpenSearch_2.19"},
	} {
		for policy, want := range map[string]Action{
			``: ActionReplace,
			`,"UpdatePolicy":{"EnableVersionUpgrade":false}`: ActionReplace,
			`,"UpdatePolicy":{"EnableVersionUpgrade":true}`:  ActionUpdate,
		} {
			at := func(version string) string {
				return `{"R":{"Type":"` + domain.typeName + `","Properties":{"` + domain.property + `":"` + version + `"}` + policy + `}}`
			}
			result, diags := change(t, at(domain.from), at(domain.to))
			if len(result.Changes) != 1 || result.Changes[0].Action != want {
				t.Errorf("%s%s: the changes are %+v, want one %s", domain.typeName, policy, result.Changes, want)
			}
			if want == ActionUpdate && len(diags) > 0 {
				t.Errorf("%s: an upgrade has the diagnostics %v, want none", domain.typeName, diags)
			}
		}
	}
}
