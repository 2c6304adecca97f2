package spec

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

func TestJSONSchemas(t *testing.T) {
	members := map[string]*shapes.Schema{"parameters": {AnyOf: shapes.Read(t, "cli/schemas/parameters-file.json").AnyOf}}
	for name, form := range forms {
		members[name] = &shapes.Schema{Type: "string", Pattern: form().String()}
	}
	members["account"].Type = ""
	members["account"].Types = []string{"string", "integer"}
	shapes.Keep(t, "environments-file", "The file of --environments", shapes.MapOf(&shapes.Schema{Type: "object", Properties: members, Description: "Other fields are for drivers."}))
	read := func(b []byte) error {
		var o Order
		err := format.Unmarshal(b, &o.Environments)
		if err == nil {
			_, err = o.targetSettings("prod")
		}
		return err
	}
	shapes.Agree(t, "environments-file", read, map[string]bool{
		`{"prod": {"account": 111122223333, "region": "eu-west-1", "cluster": "a", "parameters": {"Size": 3}}}`: true,
		`{"prod": {"region": "EU-West-1"}}`: true,
		`{"prod": {"account": "11"}}`:       false, `{"prod": {"role": "admin"}}`: false, `{"prod": "eu-west-1"}`: false,
	})
}
