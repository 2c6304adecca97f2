package runstore

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fullEntry has every key of an entry, an unknown key, and an order and spellings that encoding a decoded entry would change.
const fullEntry = `{"future":{"b":1.0,"a":"<&>"},"resourceType":"AWS::SQS::Queue","physicalId":"q",` +
	`"properties":{"Z":1.50,"A":[1e3,{"N":12345678901234567890}],"E":[],"S":"\u00e9"},"attributes":{"Arn":{"a":"b"}},` +
	`"observedProperties":{"O":["o"]},"metadata":{"M":["m"]},"dependencies":["D"],"deletionPolicy":"Retain","updateReplacePolicy":"Retain",` +
	`"provisionedBy":"sdk","nameGeneration":1,"nameGenerationHigh":2,"unsettledProperties":["Z"],"noEchoLeaves":[["S"]],` +
	`"noEchoAttributeNames":["Arn"],"constructPath":"Stack/Queue"}`

func TestTheStoredBytesOfAnOperationStay(t *testing.T) {
	const head = `{"v":1,"opId":"A.undo","kind":"resource","action":"replace","logicalId":"A","attempt":1,"token":"t","epoch":1,"wave":2,"status":"SUCCEEDED"`

	for name, stored := range map[string]string{
		"without entries":      head + `}`,
		"with both entries":    head + `,"before":` + fullEntry + `,"after":` + fullEntry + `}`,
		"with a damaged entry": head + `,"after":"damaged"}`,
	} {
		var op runlog.Op
		if err := runlog.Decode("the operation", []byte(stored), &op); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if read := Resource(op.Before); read != nil {
			read.PhysicalID = "changed by a reader"
		}

		again, err := runlog.Encode(op)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if string(again) != stored {
			t.Errorf("%s: got\n%s\nwant\n%s", name, again, stored)
		}
	}
}

func TestEachReaderOfAnEntryGetsItsOwnCopy(t *testing.T) {
	entry := runlog.EntryOf(fullEntry)
	want, err := state.DecodeResource([]byte(fullEntry))
	if err != nil {
		t.Fatal(err)
	}

	// A new field of state.Resource has to join fullEntry, so that this test notices if Clone shares it.
	for field, value := range reflect.ValueOf(Resource(entry)).Elem().Fields() {
		if value.IsZero() && field.Name != "StoresWholeID" { // No decoded entry has that mark.
			t.Errorf("the test's entry has no %s", field.Name)
		}
		erase(value)
	}

	if got := Resource(entry); !reflect.DeepEqual(got, want) {
		t.Errorf("the second reader got %+v, want %+v", got, want)
	}
}

// erase clears every map and slice that a value holds.
func erase(v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		erase(v.Elem())
	case reflect.Map, reflect.Slice:
		for _, item := range v.Seq2() {
			erase(item)
		}
		v.Clear()
	}
}
