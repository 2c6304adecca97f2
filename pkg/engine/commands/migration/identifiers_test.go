package migration

import (
	"strings"
	"testing"
)

func TestLongNamesOfNestedStacksAreShortenedAndStayDistinct(t *testing.T) {
	parent := strings.Repeat("p", 126)
	if got := nestedName(parent, "A"); got != parent+"-A" {
		t.Errorf("got %q, want a name of 128 characters to stay as it is", got)
	}
	first, second := nestedName(parent, "DatabaseOne"), nestedName(parent, "DatabaseTwo")
	if len(first) != 128 || len(second) != 128 || first == second {
		t.Errorf("got %q and %q, want two different names of 128 characters", first, second)
	}
}
