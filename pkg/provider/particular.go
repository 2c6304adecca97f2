package provider

// SecretAttribute is the attribute of a type that is a credential, "" when it has none. What a direct provider answers of it is treated as a
// custom resource's answer with NoEcho is. once: only a create tells it.
func SecretAttribute(typeName string) (name string, once bool) {
	switch typeName {
	case "AWS::IAM::AccessKey":
		return "SecretAccessKey", true
	case "AWS::Cognito::UserPoolClient":
		return "ClientSecret", false
	}
	return "", false
}

// Namesakes reports whether the properties of two resources with one physical id show them to be two: every API may have a stage "prod".
func Namesakes(typeName string, a, b map[string]any) bool {
	var owner string
	switch typeName {
	case "AWS::ApiGateway::Stage":
		owner = "RestApiId"
	case "AWS::ApiGatewayV2::Stage":
		owner = "ApiId"
	default:
		return false
	}
	one, _ := a[owner].(string)
	other, _ := b[owner].(string)
	return one != "" && other != "" && one != other
}
