package state

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
)

func TestJSONSchemas(t *testing.T) {
	resource := shapes.Of(t, resourceJSON{}, shapes.Options{})
	// Slipway prints a state file exactly as it is stored. The file may come from the cdkd tool, which omits more fields than Slipway does.
	// The JSON schema therefore requires only these two fields.
	resource.Required = []string{"physicalId", "resourceType"}
	resource.Properties["constructPath"] = &shapes.Schema{Type: "string"} // this field is in Resource.Extensions, not in the struct
	resource.Properties["slipwayBaseline"] = shapes.Of(t, Baseline{}, shapes.Options{})
	o := shapes.Options{Own: map[reflect.Type]*shapes.Schema{reflect.TypeFor[Resource](): resource}}
	o.Own[reflect.TypeFor[Orphan]()] = shapes.Of(t, orphanJSON{}, o)
	o.Own[reflect.TypeFor[Superseded]()] = shapes.Of(t, supersededJSON{}, o)
	record := shapes.Of(t, stateJSON{}, o)
	record.Properties["resources"] = shapes.MapOf(resource)
	record.Description = "docs/maintainers/state-format.md#state-file explains the fields."
	shapes.Keep(t, "record", "state show, state pull, state browse without MEMBER; the file of state push", record)
}
