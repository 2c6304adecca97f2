package secret

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestOnlyRevealReturnsAHiddenValue(t *testing.T) {
	const marker = "marker-hidden"
	v := Hide(map[string]any{"List": []any{marker, json.Number("7")}, "Null": nil}, func(leaf any) bool { return leaf != nil })
	body, err := json.Marshal(v)
	if err != nil || string(body) != `{"List":["***","***"],"Null":null}` {
		t.Errorf("got %s, %v; want every value masked except null", body, err)
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%d", "%x"} {
		if text := fmt.Sprintf(verb, v); strings.Contains(text, marker) {
			t.Errorf("%s prints %s", verb, text)
		}
	}
	if got := v.(map[string]any)["List"].([]any)[0].(Hidden).Reveal(); got != marker {
		t.Errorf("revealed %v", got)
	}
}
