package migrate

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/template"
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

// If an import guessed wrongly, a later destroy would delete a resource that belongs to somebody else.
func TestAnImportDoesNotChooseBetweenTwoMatchingResources(t *testing.T) {
	q := search{draft: &stackDraft{Stack: &statecmd.Stack{}}, want: &wantedResource{Resource: &template.Resource{LogicalID: "Table"}}}
	if err := q.ambiguous([]string{"orders"}); err != nil {
		t.Errorf("one match: got %v, want no error", err)
	}
	if err := q.ambiguous([]string{"orders", "invoices"}); err == nil || !strings.Contains(err.Error(), "orders and invoices") {
		t.Errorf("two matches: got %v, want an error that names both", err)
	}
}
