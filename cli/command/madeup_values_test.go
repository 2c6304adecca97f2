package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestNestedStacksShareAWarningAboutMadeUpValues(t *testing.T) {
	list := diag.Diagnostics{{Code: "other", Stack: "App", Summary: "other"}}
	for i := range 5 {
		list = append(list, diag.Diagnostic{Code: "value_made_up", Stack: fmt.Sprint("App~Model", i), Summary: "made up", Detail: "in Table"})
	}
	got := mergeMadeUp(append(list, diag.Diagnostic{Code: "value_made_up", Stack: "Web", Summary: "made up"}))
	if len(got) != 3 || got[1].Stack != "App" || !strings.HasSuffix(got[1].Detail, "App~Model2: in Table\nand likewise in 2 other stacks") {
		t.Errorf("the warnings are %+v", got)
	}
}
