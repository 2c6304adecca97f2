package services

import "testing"

func TestADefinitionInS3IsSentAsJSON(t *testing.T) {
	at := func(key string) string {
		return `{"RoleArn":"r","DefinitionS3Location":{"Bucket":"b","Key":"` + key + `"},"DefinitionSubstitutions":{"wait":5}}`
	}
	req := updating("AWS::StepFunctions::StateMachine", "flow", at("old"), at("new"))

	// A script returns only a body that begins with a brace as it is, so the YAML is in the flow style.
	for name, test := range map[string]struct{ object, sends string }{
		"YAML is converted after the substitutions": {`{StartAt: Nap, Seconds: ${wait}}`, `"{\"StartAt\":\"Nap\",\"Seconds\":5}"`},
		"JSON keeps its layout":                     {"{\n\"Seconds\":${wait}}", `"{\n\"Seconds\":5}"`},
	} {
		t.Run(name, func(t *testing.T) {
			runScript(t, req, "", exchange{"GetObject", "", test.object}, exchange{"UpdateStateMachine", test.sends, "{}"},
				exchange{"DescribeStateMachine", "", "{}"}, exchange{"ListTagsForResource", "", "{}"})
		})
	}
	t.Run("anything else is not sent", func(t *testing.T) {
		runScript(t, req, "neither JSON nor YAML: line ", exchange{"GetObject", "", `{StartAt: [Nap}`})
	})
}
