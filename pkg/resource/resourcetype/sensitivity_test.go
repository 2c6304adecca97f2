package resourcetype

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestTheSensitivityOfAText(t *testing.T) {
	for line, want := range map[string]Sensitivity{
		"Lambda::Function Environment.Variables.Name x":                         FreeText,
		"Lambda::Function Environment.Variables.DB_PASSWORD x":                  SecretText,
		"Lambda::Function Environment.Variables.api-key x":                      SecretText,
		"Lambda::Function Environment.Variables.SECRET_NAME x":                  FreeText,
		"Lambda::Function Environment.Variables.DB postgres://u:p@db":           SecretText,
		"Lambda::Function Environment.Variables.DB postgres://u:${Given}@db":    FreeText,
		"Lambda::Function Environment.Variables.SECRET arn:aws:secretsmanager":  FreeText,
		"Lambda::Function Tags.Environment x":                                   PlainText,
		"Lambda::Function Description password":                                 PlainText,
		"ECS::TaskDefinition ContainerDefinitions.0.Environment.1.Value x":      FreeText,
		"ECS::TaskDefinition ContainerDefinitions.0.Environment.1.Name x":       PlainText,
		"CodeBuild::Project Environment.EnvironmentVariables.0.Value x":         FreeText,
		"CodeBuild::Project Environment.Image x":                                PlainText,
		"ApiGateway::Stage Variables.key x":                                     FreeText,
		"ApiGateway::ApiKey Value x":                                            SecretText,
		"ApiGateway::RestApi ApiKeySourceType HEADER":                           PlainText,
		"EC2::LaunchTemplate LaunchTemplateData.UserData x":                     FreeText,
		"EC2::LaunchTemplate LaunchTemplateData.MetadataOptions.HttpTokens off": PlainText,
		"SSM::Parameter Value x":                                                FreeText,
		"RDS::DBInstance MasterUserPassword x":                                  SecretText,
		"RDS::DBInstance MasterUserPassword {{resolve:secretsmanager:db}}":      PlainText,
		"RDS::DBInstance ManageMasterUserPassword true":                         PlainText,
		"RDS::DBInstance DBSnapshotIdentifier write-only":                       PlainText,
		"ElastiCache::User Passwords.0 x":                                       SecretText,
		"Cognito::UserPoolClient TokenValidityUnits.AccessToken minutes":        PlainText,
		"IAM::Role Condition.StringLike.token.githubusercontent:sub repo:a/b":   PlainText,
	} {
		words := strings.Fields(line)
		at := Place{Type: "AWS::" + words[0], Path: strings.Split(words[1], ".")}
		if got := SensitivityOf(at, words[2]); got != want {
			t.Errorf("%s: got %d, want %d", line, got, want)
		}
	}
}

func TestAMaskerFindsSecretsInItemsAndDocuments(t *testing.T) {
	masker := Masker{From: SecretText, Mask: func([]string, string) string { return "***" }}
	for given, want := range map[string]string{
		`[{"Name": "TOKEN", "Value": "x"}, {"Name": "LEVEL", "Value": "x"}]`:  `[{"Name": "TOKEN", "Value": "***"}, {"Name": "LEVEL", "Value": "x"}]`,
		`"{\"password\": \"x\", \"user\": \"ann\"}"`:                          `"{\"password\":\"***\",\"user\":\"ann\"}"`,
		`"{\"TaskToken.$\": \"$$.Task.Token\"}"`:                              `"{\"TaskToken.$\": \"$$.Task.Token\"}"`,
		`{"Fn::Join": ["", ["{\"Password\":\"x\",\"Id\":\"", {"Ref": "A"}]]}`: `{"Fn::Join": ["", ["***", {"Ref": "A"}]]}`,
		`{"Password": {"Ref": "Given"}}`:                                      `{"Password": {"Ref": "Given"}}`,
	} {
		var value, wanted any
		if err := errors.Join(json.Unmarshal([]byte(given), &value), json.Unmarshal([]byte(want), &wanted)); err != nil {
			t.Fatal(err)
		}
		if got, _ := masker.Value(Place{Path: []string{"Settings"}}, value); !reflect.DeepEqual(got, wanted) {
			t.Errorf("%s: got %v, want %v", given, got, wanted)
		}
	}
}
