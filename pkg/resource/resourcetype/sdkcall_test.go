package resourcetype

import "testing"

func TestOnlyAKnownCallOfAnAwsCustomResourceOnlyConfigures(t *testing.T) {
	for call, want := range map[any]bool{
		nil: true,
		`{"service":"SSM","action":"putParameter","parameters":{"Value":"x"}}`:                          true,
		`{"action":"PutParameterCommand","service":"@aws-sdk/client-ssm","parameters":(unknown)`:        true,
		`{"parameters":{"service":"Lambda"},"service":"CloudFront","action":"createInvalidation"}`:      true,
		`{"service":"cognito-identity-provider","action":"UpdateUserPoolClient"}`:                       true,
		`{"service":"CognitoIdentityServiceProvider","action":"updateUserPoolClient"}`:                  true,
		`{"service":"Lambda","action":"invoke"}`:                                                        false,
		`{"service":"SSM","action":"sendCommand"}`:                                                      false,
		`{"service":"other","action":"putParameter"}`:                                                   false,
		`{"parameters":{"service":"ssm","action":"putParameter"},"service":"Lambda","action":"invoke"}`: false,
		`{"service":"ssm"}`:                         false,
		`{"service":"ssm","action":(unknown)}`:      false,
		`["service","ssm","action","putParameter"]`: false,
		"":         false,
		struct{}{}: false,
	} {
		properties := map[string]any{"ServiceToken": "arn", "Update": call}
		if got := OnlyConfigures("Custom::AWS", "Update", properties); got != want {
			t.Errorf("the call %v only configures: %t, want %t", call, got, want)
		}
		if OnlyConfigures("Custom::Other", "Update", properties) {
			t.Errorf("an unknown handler with the property %v only configures", call)
		}
	}
	if OnlyConfigures("Custom::AWS", "Delete", nil) {
		t.Error("an AwsCustomResource whose properties are unknown only configures")
	}
}
