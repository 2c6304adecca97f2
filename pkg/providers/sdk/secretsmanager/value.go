package secretsmanager

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// value returns the template's SecretString or a newly generated value, or nil if the template specifies neither.
func value(ctx context.Context, c *call) (*string, error) {
	if c.Has("SecretString") && c.Has("GenerateSecretString") {
		return nil, sdk.Invalid("a secret has either SecretString or GenerateSecretString")
	}
	if c.Has("SecretString") {
		return aws.String(c.Text("SecretString")), nil
	}
	how, ok := c.Properties["GenerateSecretString"].(map[string]any)
	if !ok {
		return nil, nil
	}
	template := sdk.Text(how["SecretStringTemplate"])
	key := sdk.Text(how["GenerateStringKey"])
	if (template == "") != (key == "") {
		return nil, sdk.Invalid("SecretStringTemplate and GenerateStringKey go together")
	}
	var in secretsmanager.GetRandomPasswordInput
	if err := sdk.Into(how, &in, nil, "ExcludeCharacters", "ExcludeLowercase", "ExcludeNumbers", "ExcludePunctuation", "ExcludeUppercase", "IncludeSpace", "PasswordLength", "RequireEachIncludedType"); err != nil {
		return nil, err
	}
	if template != "" {
		if _, err := complete(template, key, ""); err != nil {
			return nil, err // Reject an invalid SecretStringTemplate before requesting a password.
		}
	}
	out, err := c.Client.GetRandomPassword(ctx, &in)
	if err != nil {
		return nil, err
	}
	if template == "" {
		return out.RandomPassword, nil
	}
	text, err := complete(template, key, aws.ToString(out.RandomPassword))
	return &text, err
}

// complete inserts the generated password into SecretStringTemplate, a JSON object. The existing fields keep their order when the
// password's key is added.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-secretsmanager-secret-generatesecretstring.html
func complete(template, key, password string) (string, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(template), &fields); err != nil || fields == nil {
		return "", sdk.Invalid("SecretStringTemplate is not a JSON object")
	}
	if _, given := fields[key]; given {
		fields[key] = encoded(password)
		return string(encoded(fields)), nil
	}
	body := strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(template), "}"))
	if len(fields) > 0 {
		body += ","
	}
	return body + string(encoded(key)) + ":" + string(encoded(password)) + "}", nil
}

// encoded returns v as JSON without unnecessary escapes.
func encoded(v any) json.RawMessage {
	text, _ := format.Marshal(v) // v is a string or decoded JSON, so Marshal can't fail.
	return text
}
