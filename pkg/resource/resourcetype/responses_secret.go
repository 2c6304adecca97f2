package resourcetype

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// The CDK's AwsCustomResource returns the whole response of its API call, with one attribute for each field, such as
// "UserPoolClient.ClientSecret". It can't be told to set NoEcho, so this file says which of those attributes are secrets.

// secretSuffixes are the ends of the names that AWS's APIs give to secret fields, in lower case.
var secretSuffixes = strings.Fields(`secret secretstring secretbinary secretkey secretaccesskey secretvalue password passworddata passphrase
	privatekey privatekeybase64 keymaterial presharedkey plaintext apikey token activationcode base32stringseed qrcodepng streamkey
	customergatewayconfiguration`)

// publicTokens are the ends of the names of tokens that grant no access: those for paging, idempotency, locking and DNS verification.
var publicTokens = strings.Fields(`nexttoken pagetoken paginationtoken continuationtoken forwardtoken backwardtoken sequencetoken
	clienttoken requesttoken idempotencytoken creationtoken changetoken locktoken updatetoken versiontoken verificationtoken`)

// SecretsRead returns the sorted names of the attributes in which one of the CDK's handlers returns a secret without NoEcho. The
// properties and the attributes may have placeholders for secrets.
func SecretsRead(typeName string, properties, attributes map[string]any) []string {
	if typeName == "Custom::AWSCDK-EKS-KubernetesObjectValue" {
		if strings.HasPrefix(strings.ToLower(fmt.Sprint(properties["ObjectType"])), "secret") && attributes["Value"] != nil {
			return []string{"Value"}
		}
		return nil
	}
	if !callsAnyAPI(typeName, properties) {
		return nil
	}

	calls := strings.ToLower(strings.Join(jsonvalue.Texts([]any{properties["Create"], properties["Update"]}), " "))
	return slices.DeleteFunc(slices.Sorted(maps.Keys(attributes)), func(name string) bool {
		return !canBeSecret(attributes[name]) || !isSecretField(name, calls, attributes)
	})
}

// callsAnyAPI reports whether a resource is an AwsCustomResource. An app can give that any type, but all have one property in common.
func callsAnyAPI(typeName string, properties map[string]any) bool {
	known := typeName == "Custom::AWS" || typeName == "Custom::DescribeCognitoUserPoolClient"
	return known || (IsCustom(typeName) && properties["InstallLatestAwsSdk"] != nil)
}

// canBeSecret is false for the values of fields that only describe a secret, such as a switch or the secret's ARN.
func canBeSecret(value any) bool {
	text, _ := value.(string)
	return text != "" && text != "true" && text != "false" && !strings.HasPrefix(text, "arn:")
}

// isSecretField reports whether a field of a response is a secret. calls has the JSON of the resource's calls, in lower case. A call that
// has a secret in its parameters is only a placeholder, and may then be any call.
func isSecretField(name, calls string, response map[string]any) bool {
	mayCall := func(word string) bool { return strings.Contains(calls, word) || !strings.Contains(calls, `"action"`) }
	parent := name[:strings.LastIndexByte(name, '.')+1]
	field := strings.ToLower(name[len(parent):])

	switch {
	case field != "value":
		endsWith := func(suffix string) bool { return strings.HasSuffix(strings.ReplaceAll(field, "_", ""), suffix) }
		return slices.ContainsFunc(secretSuffixes, endsWith) && !slices.ContainsFunc(publicTokens, endsWith)
	case parent == "Parameter." || strings.HasPrefix(parent, "Parameters."):
		// The option outputPaths may have removed the type of an SSM parameter from the response.
		if kind, returned := response[parent+"Type"]; returned {
			return kind == "SecureString"
		}
		return mayCall(`"withdecryption":true`) || mayCall(`"withdecryption":"true`)
	case strings.Contains(strings.ToLower(parent), "tags."):
		return false
	}
	return mayCall("apikey") || mayCall("usageplankey") || mayCall("streamkey") || mayCall("clientsecret")
}
