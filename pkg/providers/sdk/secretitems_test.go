package sdk

import (
	"context"
	"errors"
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAnItemThatASecretHasNamedIsFoundOrStopsTheUpdate(t *testing.T) {
	type item = map[string]any
	rule := func(port, address string) item { return item{"Port": port, "Address": address} }
	old, foreign, hidden := rule("22", "old"), rule("22", "foreign"), rule("22", "{{resolve:secretsmanager:office}}")

	for _, c := range []struct {
		name                              string
		previous, want                    []any
		live                              []item
		certain, verbatim, undoing, fails bool
	}{
		{name: "its digest finds it", previous: []any{hidden}, live: []item{foreign, old}, certain: true, want: []any{old}},
		{name: "it is gone", previous: []any{rule("22", "***")}},
		{name: "another item differs in a visible field", previous: []any{hidden}, live: []item{rule("80", "foreign")}},
		{name: "another item is a previous one", previous: []any{hidden, foreign}, live: []item{foreign}, want: []any{foreign}},
		{name: "another item may be it", previous: []any{hidden}, live: []item{foreign}, fails: true},
		{name: "the service may have respelled it", previous: []any{hidden}, live: []item{foreign}, certain: true, fails: true},
		{name: "the digest rules the other item out", previous: []any{hidden}, live: []item{foreign}, certain: true, verbatim: true},
		{name: "a failed update may have added another", previous: []any{hidden}, live: []item{old, foreign}, fails: true},
		{name: "a failed update has added none", previous: []any{hidden}, live: []item{old}, want: []any{old}},
		{name: "a rollback goes on", previous: []any{hidden}, live: []item{foreign}, undoing: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			call := Call[int]{Request: provider.Request{
				Previous: item{"Rules": c.previous}, Undoing: c.undoing,
				WasSent: func(_ context.Context, at []string, text string) (bool, bool) {
					return text == "old" && reflect.DeepEqual(at, []string{"Rules", "0", "Address"}), c.certain
				},
			}}

			got, err := call.PreviousItems(t.Context(), SharedList{
				Property: "Rules", Identity: []string{"Port", "Address"},
				Undeclared: func() ([]item, error) { return c.live, nil },
				Same:       func(a, b item) bool { return reflect.DeepEqual(a, b) },
				Verbatim:   func(item) bool { return c.verbatim },
			})

			if failure, _ := errors.AsType[*provider.Error](err); (failure != nil && failure.Code == provider.CodeOldItemUnknown) != c.fails {
				t.Errorf("got the error %v; want one: %t", err, c.fails)
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
