package resourcetype

// filledMaps has the free-form maps to which AWS adds keys of its own, by type. The source is the recorded live models.
var filledMaps = map[string]string{
	"AWS::ApiGateway::GatewayResponse":       "ResponseTemplates",
	"AWS::Cognito::UserPoolIdentityProvider": "ProviderDetails",
	"AWS::Elasticsearch::Domain":             "AdvancedOptions",
	"AWS::OpenSearchService::Domain":         "AdvancedOptions",
}

// FillsMap reports whether AWS adds keys of its own to a property that is a free-form map.
func FillsMap(typeName, property string) bool { return filledMaps[typeName] == property }
