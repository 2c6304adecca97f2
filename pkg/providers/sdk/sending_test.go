package sdk

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestOnlyAChangedListIsComparedWithItsLiveItems(t *testing.T) {
	live := []string{"a", "foreign"}

	for name, c := range map[string]struct {
		previous, declared []any
		want               string
	}{
		"it is unchanged":    {[]any{"a", "b"}, []any{"a", "b"}, "[] []"},
		"it is new":          {nil, []any{"a", "b"}, "[b] []"},
		"an item is swapped": {[]any{"a"}, []any{"c"}, "[c] [a]"},
	} {
		call := Call[int]{Request: provider.Request{
			Type: "Custom::Group", Previous: map[string]any{"Items": c.previous}, Properties: map[string]any{"Items": c.declared},
		}}

		if got := fmt.Sprint(call.Members("Items", live)); got != c.want {
			t.Errorf("%s: it adds and removes %s, want %s", name, got, c.want)
		}
	}
}
