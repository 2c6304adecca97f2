package services

import "testing"

func TestAnUpdateOfAParameterSendsATierThatSSMAccepts(t *testing.T) {
	const parameter = "AWS::SSM::Parameter"
	found := exchange{"GetParameter", "", `{"Parameter":{"Name":"p"}}`}
	read := func(tier string) []exchange {
		return []exchange{found, {"ListTagsForResource", "", "{}"}, {"DescribeParameters", "", `{"Parameters":[{"Tier":"` + tier + `"}]}`}}
	}
	downgrade := exchange{"PutParameter", `"Tier":"Standard"`,
		jsonError("ValidationException You can't downgrade a parameter from the advanced-parameter tier to the standard-parameter tier")}
	advanced := exchange{"PutParameter", `"Tier":"Advanced"`, "{}"}
	script := func(before string, after []exchange, writes ...exchange) []exchange {
		return append(append(append(read(before), found), writes...), after...)
	}

	t.Run("Intelligent-Tiering chooses the tier for the new value", func(t *testing.T) {
		req := updating(parameter, "p", `{"Tier":"Intelligent-Tiering","Value":"small"}`, `{"Tier":"Intelligent-Tiering","Value":"large"}`)
		runScript(t, req, "", script("Standard", read("Advanced"), exchange{"PutParameter", `"Tier":"Intelligent-Tiering"`, "{}"})...)
	})
	t.Run("a rollback keeps the tier that Intelligent-Tiering has chosen", func(t *testing.T) {
		req := rollingBack(parameter, "p", `{"Tier":"Intelligent-Tiering","Value":"large"}`, `{"Tier":"Standard","Value":"small"}`)
		runScript(t, req, "", script("Advanced", read("Advanced"), downgrade, advanced)...)
	})
	t.Run("a tier that was raised by hand stays", func(t *testing.T) {
		req := updating(parameter, "p", `{"Tier":"Standard","Value":"1"}`, `{"Tier":"Standard","Value":"2"}`)
		runScript(t, req, "", script("Advanced", read("Advanced"), downgrade, advanced)...)
	})
	t.Run("a downgrade in the template fails", func(t *testing.T) {
		req := updating(parameter, "p", `{"Tier":"Advanced","Value":"1"}`, `{"Tier":"Standard","Value":"1"}`)
		runScript(t, req, "can't downgrade", script("Advanced", nil, downgrade)...)
	})
}
