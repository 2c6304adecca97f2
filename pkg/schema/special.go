package schema

import "strings"

const (
	customResource = "AWS::CloudFormation::CustomResource"
	customPrefix   = "Custom::"
	nestedStack    = "AWS::CloudFormation::Stack"
	cdkMetadata    = "AWS::CDK::Metadata"

	provisionedProduct = "AWS::ServiceCatalog::CloudFormationProvisionedProduct"
)

// special returns the schemas of the types that CloudFormation implements itself, which the sources don't describe. Custom resources
// and the CDK's metadata resource accept any property.
func special(name string) (*Type, bool) {
	switch {
	case name == customResource || strings.HasPrefix(name, customPrefix) && len(name) > len(customPrefix):
		return &Type{
			Name: name,
			Definition: Definition{
				Properties: map[string]*Property{
					"ServiceToken":   {Kind: KindString},
					"ServiceTimeout": {Kind: KindInteger},
				},
				Required: []string{"ServiceToken"},
				Open:     true,
			},
			RefProperty: "Id",
			Updatable:   true,
		}, true
	case name == cdkMetadata:
		return &Type{
			Name:        name,
			Definition:  Definition{Properties: map[string]*Property{"Analytics": {Kind: KindString}}, Open: true},
			RefProperty: "Id",
			Updatable:   true,
		}, true
	}
	return nil, false
}
