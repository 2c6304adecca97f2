package resourcetype

import (
	"slices"
	"strings"
)

// MayHoldSecret reports whether the text at a path in a resource's properties is of a kind into which people type secrets: the value of a
// variable or of an SSM parameter, or user data. The names of variables are not. A list's items have their index in the path.
func MayHoldSecret(typeName string, path []string) bool {
	switch {
	case len(path) == 0 || strings.HasSuffix(path[0], "Tags"):
		return false
	case path[0] == LiteralSecret, path[0] == "Value" && Of(typeName).ValueInTemplate, slices.Contains(path, "UserData"):
		return true
	}

	at := slices.IndexFunc(path, func(field string) bool { return hasVariables(typeName, field) })
	if at < 0 {
		return false
	}
	inner := path[at+1:]
	if len(inner) == 0 {
		return strings.HasSuffix(path[at], "Variables") // A text under a name such as Environment only names one.
	}
	isItem := len(inner) == 2 && strings.Trim(inner[0], "0123456789") == ""
	return !isItem || !slices.Contains([]string{"Name", "Key", "Type", "Namespace", "OptionName"}, inner[1])
}

// hasVariables reports whether a field is a map or a list of variables.
func hasVariables(typeName, field string) bool {
	if field == "Environment" {
		return typeName != "AWS::CodeBuild::Project" // That has the image, the size and EnvironmentVariables.
	}
	return strings.HasSuffix(field, "Variables") || slices.Contains([]string{"Env", "EnvironmentProperties", "DefaultArguments", "OptionSettings"}, field)
}
