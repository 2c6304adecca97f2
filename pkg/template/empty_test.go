package template

import "testing"

func TestOnlyAValidTemplateWithoutResourcesIsEmpty(t *testing.T) {
	for source, want := range map[string]bool{
		`{}`:                true,
		`{"Resources": {}}`: true,
		`{"Parameters": {"Version": {"Type": "String"}}, "Outputs": {"O": {"Value": "x"}}}`: true,
		`{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}}}`:                                 false,
		`{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}}, "Resources": {}}`:                false,
		`{"Resource": {"Q": {"Type": "AWS::SQS::Queue"}}}`:                                  false,
		`{"Resources": []}`:         false,
		`{"Resources": null}`:       false,
		`{"Transform": "Generate"}`: false,
		`null`:                      false,
		``:                          false,
	} {
		if got := IsEmpty([]byte(source)); got != want {
			t.Errorf("IsEmpty(%s) is %t, want %t", source, got, want)
		}
	}
}
