package resourcetype

import (
	"strings"
	"testing"
)

func TestTheSecretsThatAHandlerOfTheCDKReadsAreFound(t *testing.T) {
	type object = map[string]any
	const decrypting = `{"action":"getParameter","parameters":{"WithDecryption":true}}`
	for _, c := range []struct {
		name, call string
		response   object
		want       string
	}{
		{"a client's secret", "", object{"UserPoolClient.ClientSecret": "s", "UserPoolClient.ClientId": "c"}, "UserPoolClient.ClientSecret"},
		{"a secret's value", "", object{"SecretString": "s", "ARN": "arn:x", "Name": "n"}, "SecretString"},
		{"a session", "", object{"Credentials.SessionToken": "s", "Credentials.AccessKeyId": "a", "NextToken": "n"}, "Credentials.SessionToken"},
		{"fields about a secret", "", object{"GenerateSecret": "true", "AdminSecret": "arn:x", "Password": ""}, ""},
		{"a SecureString", "", object{"Parameters.0.Value": "s", "Parameters.0.Type": "SecureString"}, "Parameters.0.Value"},
		{"a plain parameter", decrypting, object{"Parameter.Value": "v", "Parameter.Type": "String"}, ""},
		{"a decrypted parameter without its type", decrypting, object{"Parameter.Value": "s"}, "Parameter.Value"},
		{"a parameter that is not decrypted", `{"action":"getParameter"}`, object{"Parameter.Value": "v"}, ""},
		{"a parameter of a hidden call", "***", object{"Parameter.Value": "s"}, "Parameter.Value"},
		{"an API key", `{"action":"GetApiKeyCommand"}`, object{"value": "s", "id": "i", "tags.value": "t"}, "value"},
		{"another value", `{"action":"getServiceQuota"}`, object{"Quota.Value": "5"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := SecretsRead("Custom::Named", object{"InstallLatestAwsSdk": false, "Create": c.call}, c.response)
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
