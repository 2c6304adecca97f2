package sdk

import (
	"context"
	"testing"
)

func TestANotFoundInADeleteIsConfirmedByARead(t *testing.T) {
	notFound := coded("InvalidNetworkInterfaceID.NotFound")
	always := func(failures map[string]error) func(string, bool) error {
		return func(call string, _ bool) error { return failures[call] }
	}
	for _, c := range []struct {
		name          string
		fail          func(call string, after bool) error
		code          string
		stillExisting bool
	}{
		{name: "the delete is repeated while the resource exists", fail: once("Delete", false, notFound)},
		{name: "a resource that stays fails the delete", fail: always(map[string]error{"Delete": notFound}), code: "NotDeleted", stillExisting: true},
		{
			name: "a read that fails confirms nothing", fail: always(map[string]error{"Delete": notFound, "Read": coded("InternalFailure")}),
			code: "InternalFailure", stillExisting: true,
		},
		{name: "a role that may not read goes by the delete", fail: always(map[string]error{"Delete": notFound, "Read": coded("AccessDenied")}), stillExisting: true},
	} {
		b := newBench(t, kind(ByName))
		b.store.things["q"] = &thing{properties: map[string]any{}}
		b.store.fail = c.fail
		_, err := b.runStep(b.p.Delete, update(nil, nil))
		if (err != nil || c.code != "") && !hasCode(err, c.code) || (b.store.things["q"] != nil) != c.stillExisting {
			t.Errorf("%s: it ends with %v after %v", c.name, err, b.store.calls)
		}
	}
}

func TestAnUnknownErrorOfADeleteIsRetriedOnlyAfterAPreparation(t *testing.T) {
	for _, prepares := range []bool{false, true} {
		k := kind(ByName)
		if prepares {
			k.Prepare = func(context.Context, *Call[*store]) error { return nil }
		}
		b := newBench(t, k)
		b.store.things["q"] = &thing{properties: map[string]any{}}
		b.store.fail = once("Delete", false, coded("NeverSeen"))
		if _, err := b.runStep(b.p.Delete, update(nil, nil)); (err == nil) != prepares {
			t.Errorf("with a preparation: %t; it ends with %v after %v", prepares, err, b.store.calls)
		}
	}
}
