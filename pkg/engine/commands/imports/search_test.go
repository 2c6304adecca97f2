package imports

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// If an import guessed wrongly, a later destroy would delete a resource that belongs to somebody else.
func TestAnImportDoesNotChooseBetweenTwoMatchingResources(t *testing.T) {
	q := Search{draft: &draft.Stack{Stack: &task.Stack{}}, want: &draft.Resource{Resource: &template.Resource{LogicalID: "Table"}}}
	if err := q.ambiguous([]string{"orders"}); err != nil {
		t.Errorf("one match: got %v, want no error", err)
	}
	if err := q.ambiguous([]string{"orders", "invoices"}); err == nil || !strings.Contains(err.Error(), "orders and invoices") {
		t.Errorf("two matches: got %v, want an error that names both", err)
	}
}
