package state

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestAFieldTellsAbsentAndDamagedValuesApart(t *testing.T) {
	for _, c := range []struct {
		name    string
		field   Field[[]string]
		exists  bool
		damaged bool
		value   []string
	}{
		{name: "absent"},
		{name: "null", field: `null`, exists: true},
		{name: "a list", field: FieldOf([]string{"a"}), exists: true, value: []string{"a"}},
		{name: "partly readable", field: `["a",1]`, exists: true, damaged: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := c.field.Read()
			wantEqual(t, "Read has failed", c.damaged, err != nil)
			wantEqual(t, "Exists", c.exists, c.field.Exists())
			wantEqual(t, "Get", c.value, c.field.Get())
		})
	}
}

func TestEveryExtensionHasAKeyOfItsOwn(t *testing.T) {
	checkExtensions[RecordExtensions](t, stateJSON{})
	checkExtensions[ResourceExtensions](t, resourceJSON{})
	checkExtensions[SidecarExtensions](t, Sidecar{})
	checkExtensions[GenerationExtensions](t, Generation{})
	checkExtensions[SegmentExtensions](t, Segment{})
}

// checkExtensions checks the extensions E of an object whose other keys are the fields of base.
func checkExtensions[E comparable](t *testing.T, base any) {
	var all E
	for field, value := range reflect.ValueOf(&all).Elem().Fields() {
		value.SetString(string(FieldOf(field.Name)))
		if key := field.Tag.Get("key"); key == "" || isField(fieldNames(base), key) {
			t.Errorf("%T.%s has the key %q, which is empty or taken", all, field.Name, key)
		}
	}

	unknown := map[string]json.RawMessage{"later": json.RawMessage(`1`)}
	got, rest := splitExtensions[E](joinExtensions(all, unknown))
	wantEqual(t, "the extensions", all, got)
	wantEqual(t, "the unknown keys", unknown, rest)
}
