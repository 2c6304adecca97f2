package input

import (
	"strings"
	"testing"
)

func TestDecodeNamesTheLimitOfNesting(t *testing.T) {
	for _, level := range []string{`{"a":`, "["} {
		err := Decode([]byte(strings.Repeat(level, decoderDepth+1)), new(any))
		if err == nil || !strings.HasSuffix(err.Error(), "it nests deeper than 10000 levels") {
			t.Errorf("%s is refused with %v, want the limit", level, err)
		}
	}
}
