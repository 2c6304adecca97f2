package schema

import "github.com/slipway-cdk/slipway/pkg/resource/resourcetype"

// special returns the schemas of the types that CloudFormation implements itself. The data sources of the index don't describe these
// types. Custom resources and the CDK's metadata resource accept any property.
func special(name string) (*Type, bool) {
	switch {
	case resourcetype.IsValidCustom(name):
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
	case resourcetype.IsMetadata(name):
		return &Type{
			Name:        name,
			Definition:  Definition{Properties: map[string]*Property{"Analytics": {Kind: KindString}}, Open: true},
			RefProperty: "Id",
			Updatable:   true,
		}, true
	}
	return nil, false
}
