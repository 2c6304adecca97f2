package sandbox

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
)

// secretType is the type of a secret of Secrets Manager.
const secretType = "AWS::SecretsManager::Secret"

// attachmentType is the type that links a secret to a database. Its identifier is that of the secret.
const attachmentType = "AWS::SecretsManager::SecretTargetAttachment"

// The staging labels that AWS keeps
// (https://docs.aws.amazon.com/secretsmanager/latest/userguide/whats-in-a-secret.html#term_version).
const (
	stageCurrent  = "AWSCURRENT"
	stagePrevious = "AWSPREVIOUS"
)

// SecretVersion returns the supplied or generated value of a secret, as GetSecretValue would. id is its name, its ARN, or its ARN
// without the six random characters (https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_GetSecretValue.html). It
// returns a *Refusal with the code ResourceNotFoundException if the secret does not exist or has no value.
//
// The version is selected by staging label or version ID. If both are empty, it is AWSCURRENT. Simulated secrets have the labels
// AWSCURRENT and AWSPREVIOUS.
func (s *Sandbox) SecretVersion(ctx context.Context, caller Caller, id, stage, versionID string) (string, error) {
	arn, found, err := s.findSecret(ctx, caller, id)
	if err != nil {
		return "", fmt.Errorf("reading a simulated secret: %w", err)
	}
	for i, v := range found {
		label := map[int]string{len(found) - 1: stageCurrent, len(found) - 2: stagePrevious}[i]
		if versionID != "" && versionID != secretVersionID(arn, v.number) || stage != "" && stage != label || stage+versionID == "" && label != stageCurrent {
			continue
		}
		if text, ok := secretText(arn, v.model); ok {
			return s.withConnection(ctx, caller, arn, text)
		}
	}
	return "", apiError(codeNotFound, "Secrets Manager can't find the specified secret value%s.", forStage(stage))
}

// withConnection adds the keys that a SecretTargetAttachment writes into its secret, with made-up values
// (https://docs.aws.amazon.com/secretsmanager/latest/userguide/reference_secret_json_structure.html).
func (s *Sandbox) withConnection(ctx context.Context, caller Caller, arn, text string) (string, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal([]byte(text), &fields) != nil || fields == nil {
		return text, nil
	}
	attached, err := s.versioned(ctx, caller, attachmentType, arn, func(resourceRow, map[string]any) bool { return true })
	if err != nil || len(attached) == 0 {
		return text, err
	}
	for _, key := range []string{"engine", "host", "port", "dbname", "dbInstanceIdentifier", "dbClusterIdentifier"} {
		if fields[key] == nil {
			fields[key] = json.RawMessage(encode(madeup.From(arn, key)))
		}
	}
	return encode(fields), nil
}

// findSecret returns the ARN and the versions of the secret with a name or ARN. If there is none, it returns id.
func (s *Sandbox) findSecret(ctx context.Context, caller Caller, id string) (string, []version, error) {
	arn := id
	found, err := s.versioned(ctx, caller, secretType, "", func(r resourceRow, model map[string]any) bool {
		selected := model["Name"] == id || r.identifier == id || (strings.HasPrefix(id, "arn:") && isSuffix(r.identifier, id))
		if selected {
			arn = r.identifier
		}
		return selected
	})
	return arn, found, err
}

func forStage(stage string) string {
	if stage == "" {
		return ""
	}
	return " for staging label: " + stage
}

// secretVersionID is the ID of a version of a secret.
func secretVersionID(arn string, number int) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "%s#%d", arn, number)).String()
}

// isSuffix reports whether arn consists of the given partial ARN, a hyphen and six more characters.
func isSuffix(arn, partial string) bool {
	rest, ok := strings.CutPrefix(arn, partial+"-")
	return ok && len(rest) == 6
}

// keepSecretValue copies a secret's value into an update that has none, because UpdateSecret then leaves it as it is
// (https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_UpdateSecret.html).
func keepSecretValue(typeName string, model, desired map[string]any) {
	if typeName == secretType && desired["SecretString"] == nil && desired["GenerateSecretString"] == nil && model["SecretString"] != nil {
		desired["SecretString"] = model["SecretString"]
	}
}

func secretText(arn string, model map[string]any) (string, bool) {
	if text, ok := model["SecretString"].(string); ok {
		return text, true
	}
	// The secret may have GenerateSecretString instead. The value is then computed from the ARN, so that every read returns the same one.
	how, ok := model["GenerateSecretString"].(map[string]any)
	if !ok {
		return "", false
	}
	length := 32
	if n, ok := how["PasswordLength"].(json.Number); ok {
		if v, err := n.Int64(); err == nil && v > 0 {
			length = int(min(v, 4096))
		}
	}
	var password strings.Builder
	for i := 0; password.Len() < length; i++ {
		fmt.Fprintf(&password, "%x", sha256.Sum256(fmt.Appendf(nil, "%s/%d", arn, i)))
	}
	generated := password.String()[:length]
	key, ok := how["GenerateStringKey"].(string)
	if !ok {
		return generated, true
	}
	template := map[string]any{}
	if text, ok := how["SecretStringTemplate"].(string); ok && json.Unmarshal([]byte(text), &template) != nil {
		return "", false
	}
	template[key] = generated
	body, err := json.Marshal(template)
	return string(body), err == nil
}
