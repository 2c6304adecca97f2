package views

import (
	"strings"
	"testing"
)

func TestAGeneratedOutputIsCountedOnceWithItsExport(t *testing.T) {
	const generated = "ExportsOutputRefOrdersA9B65338D3E7C34F"
	var out strings.Builder
	(&Streams{Out: Stream{Writer: &out}}).Outputs(map[string]any{generated: "t", "Data:" + generated: "t", "Name": "t"}, "")
	if want := "Name = t\n(1 generated output for other stacks; --verbose shows all)\n"; out.String() != want {
		t.Errorf("the outputs are %q, want %q", out.String(), want)
	}
}
