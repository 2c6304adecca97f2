package fakeaws

import (
	"crypto/rand"
	"fmt"
)

// Secret is a secret of Secrets Manager.
type Secret struct {
	ARN  string `json:"arn"`
	Tags []Tag  `json:"tags"`
	// Versions holds the values by version ID. Current is the ID that has the label AWSCURRENT, which is the only label.
	Versions map[string]string `json:"versions"`
	Current  string            `json:"current"`
}

// Tag is a tag of a secret.
type Tag struct{ Key, Value string }

// Value returns the secret's current value.
func (s *Secret) Value() string { return s.Versions[s.Current] }

// Put adds a version, and makes it the current one.
func (s *Secret) Put(versionID, value string) {
	s.Versions[versionID] = value
	s.Current = versionID
}

type secretRequest struct {
	Name, SecretID, SecretString        string
	ClientRequestToken, MoveToVersionID string
	PasswordLength                      int
	Tags                                []Tag
}

func (c *Contents) secretsManager(operation string, in secretRequest) (any, *Error) {
	switch operation {
	case "GetRandomPassword":
		password := make([]byte, in.PasswordLength)
		_, _ = rand.Read(password) // rand.Read never fails.
		return map[string]string{"RandomPassword": fmt.Sprintf("%x", password)[:in.PasswordLength]}, nil
	case "CreateSecret":
		if c.Secrets[in.Name] != nil {
			return nil, &Error{Code: "ResourceExistsException"}
		}
		secret := &Secret{
			ARN:  "arn:aws:secretsmanager:" + Region + ":" + Account + ":secret:" + in.Name + "-AbCdEf",
			Tags: in.Tags, Versions: map[string]string{},
		}
		secret.Put(in.ClientRequestToken, in.SecretString)
		c.Secrets[in.Name] = secret
		return map[string]string{"ARN": secret.ARN}, nil
	}
	for name, secret := range c.Secrets {
		if in.SecretID == name || in.SecretID == secret.ARN {
			return c.useSecret(name, operation, in)
		}
	}
	return nil, &Error{Code: "ResourceNotFoundException"}
}

// useSecret serves an operation on an existing secret.
func (c *Contents) useSecret(name, operation string, in secretRequest) (any, *Error) {
	secret := c.Secrets[name]
	switch operation {
	case "DescribeSecret":
		stages := map[string][]string{secret.Current: {"AWSCURRENT"}}
		return map[string]any{"ARN": secret.ARN, "Name": name, "Tags": secret.Tags, "VersionIdsToStages": stages}, nil
	case "GetSecretValue":
		return map[string]string{"SecretString": secret.Value()}, nil
	case "ListSecretVersionIds":
		var versions []map[string]string
		for id := range secret.Versions {
			versions = append(versions, map[string]string{"VersionId": id})
		}
		return map[string]any{"Versions": versions}, nil
	case "UpdateSecret":
		if in.SecretString != "" {
			secret.Put(in.ClientRequestToken, in.SecretString)
		}
	case "UpdateSecretVersionStage":
		secret.Current = in.MoveToVersionID
	case "DeleteSecret":
		delete(c.Secrets, name)
	default:
		return nil, NotImplemented(operation)
	}
	return struct{}{}, nil
}
