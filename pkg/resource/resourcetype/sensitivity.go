package resourcetype

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Sensitivity says who may see a text that an app has spelled out in its properties. The values are in rising order.
type Sensitivity int

const (
	// PlainText is shown everywhere.
	PlainText Sensitivity = iota
	// FreeText is of a kind into which people type secrets: the value of a variable or of an SSM parameter, or user data. It is shown only
	// to a person who reviews it.
	FreeText
	// SecretText is never shown.
	SecretText
)

// Place is the position of a value in a resource's properties.
type Place struct {
	Type string
	// Path has the index of a list's item as a segment.
	Path []string
	// Item is the name that the enclosing object gives its value, as in {"Name": "DB_PASSWORD", "Value": …}. It may be empty.
	Item string
}

// secretWords are the parts of a name that suggest a secret, in lower case and without separators.
var secretWords = strings.Fields(`passw passphrase secret token credential privatekey apikey accesskey presharedkey`)

// describingEnds are the ends of the names of fields that only describe a secret.
var describingEnds = strings.Fields(`arn name type template length validity source endpoint expression httptokens`)

var (
	urlWithCredentials = lazy.Regexp(`://[^/@\s]+:[^/@\s]+@`)
	credentialsOfURL   = lazy.Regexp(`://\S*@`)
	// standIn matches what takes the place of a value: a dynamic reference, a variable of Fn::Sub, a mask or an unknown part.
	standIn = lazy.Regexp(`\{\{resolve:[^}]*\}\}|\$\{[^}]*\}|\*\*\*( \(another value\))?|\(known after deploy[^)]*\)`)
	// jsonField matches the name of a field with a text, also in a fragment of a JSON document.
	jsonField = lazy.Regexp(`"([\w.-]+)\\*"\s*:\s*\\*"[^"\\]`)
)

// SensitivityOf classifies a text. It is secret if its field is named like a secret, or if it has a URL with credentials. A property is not
// secret only because it is write-only.
func SensitivityOf(at Place, text string) Sensitivity {
	literal := text
	if strings.ContainsAny(text, "{*(") {
		literal = standIn().ReplaceAllString(text, "")
	}

	switch {
	case literal == "":
		return PlainText
	case at.isWholeSecret(), at.isNamedSecret() && canBeSecret(literal) && !isQuery(literal), at.hasCredentials(literal):
		return SecretText
	case at.isFreeText():
		return FreeText
	}
	return PlainText
}

// SuggestsSecret reports whether a text mentions a secret anywhere, as a script that sets a password does. It is for readers who should
// rather see too little.
func SuggestsSecret(text string) bool { return hasSecretWord(folded(text)) }

// WithoutCredentials returns a text with "***" in place of the credentials of its URL.
func WithoutCredentials(text string) string {
	if !urlWithCredentials().MatchString(text) {
		return text
	}
	return credentialsOfURL().ReplaceAllLiteralString(text, "://***@")
}

// isWholeSecret reports whether the place has the very content of a resource that is a secret.
func (at Place) isWholeSecret() bool {
	return slices.Contains(at.Path, LiteralSecret) || (at.Type == "AWS::ApiGateway::ApiKey" && slices.Equal(at.Path, []string{"Value"}))
}

func (at Place) isNamedSecret() bool {
	field := at.field()
	if at.Item != "" && strings.HasSuffix(strings.ToLower(field), "value") {
		field = at.Item
	}
	return isSecretName(field) && !slices.Contains(at.Path, "TokenValidityUnits")
}

// field returns the name of the field that has the value, or its list, or the intrinsic function that computes it.
func (at Place) field() string {
	for _, segment := range slices.Backward(at.Path) {
		if !isIndex(segment) && !strings.HasPrefix(segment, "Fn::") {
			return segment
		}
	}
	return ""
}

// isSecretName is false for the condition keys of IAM, such as token.actions.githubusercontent.com:sub.
func isSecretName(field string) bool {
	name := folded(field)
	endsWith := func(end string) bool { return strings.HasSuffix(name, end) }
	isPublic := slices.ContainsFunc(describingEnds, endsWith) || slices.ContainsFunc(publicTokens, endsWith) || strings.Contains(name, ":")
	return !isPublic && (hasSecretWord(name) || name == "authorization")
}

func hasSecretWord(name string) bool {
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(name, word) })
}

var separators = strings.NewReplacer("_", "", "-", "", " ", "", ".", "")

func folded(name string) string { return strings.ToLower(separators.Replace(name)) }

// isQuery reports whether a text is an expression of Step Functions, such as $$.Task.Token.
func isQuery(text string) bool {
	return strings.HasPrefix(text, "$.") || strings.HasPrefix(text, "$$.") || strings.HasPrefix(text, "{%")
}

func (at Place) hasCredentials(text string) bool {
	if slices.Contains(at.Path, "UserData") {
		decoded, _ := texts.FromBase64(text)
		text += " " + decoded
	}
	return strings.Contains(text, "://") && urlWithCredentials().MatchString(text)
}

// isFreeText is false for the names of variables.
func (at Place) isFreeText() bool {
	path := at.Path
	switch {
	case len(path) == 0 || strings.HasSuffix(path[0], "Tags"):
		return false
	case path[0] == "Value" && Of(at.Type).ValueInTemplate, slices.Contains(path, "UserData"):
		return true
	}

	start := slices.IndexFunc(path, func(field string) bool { return hasVariables(at.Type, field) })
	if start < 0 {
		return false
	}
	inner := path[start+1:]
	if len(inner) == 0 {
		return strings.HasSuffix(path[start], "Variables") // A text under a name such as Environment only names one.
	}
	isItem := len(inner) == 2 && isIndex(inner[0])
	return !isItem || !slices.Contains([]string{"Name", "Key", "Type", "Namespace", "OptionName"}, inner[1])
}

func isIndex(segment string) bool { return strings.Trim(segment, "0123456789") == "" }

// hasVariables reports whether a field is a map or a list of variables.
func hasVariables(typeName, field string) bool {
	if field == "Environment" {
		return typeName != "AWS::CodeBuild::Project" // That has the image, the size and EnvironmentVariables.
	}
	return strings.HasSuffix(field, "Variables") || slices.Contains([]string{"Env", "EnvironmentProperties", "DefaultArguments", "OptionSettings"}, field)
}
