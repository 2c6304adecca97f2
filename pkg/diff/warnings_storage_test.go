package diff

import (
	"slices"
	"testing"
)

func TestStorageThatGrowsByItselfIsNotSaidToBeOverwritten(t *testing.T) {
	c := Change{Type: "AWS::RDS::DBInstance", Changes: []PropertyChange{{Path: "StorageType"}}}
	desired := map[string]any{"StorageType": "gp3", "AllocatedStorage": "20"}
	if got := resent(c, desired); !slices.Equal(got, []string{"AllocatedStorage"}) {
		t.Errorf("without auto scaling, the warning names %v", got)
	}
	desired["MaxAllocatedStorage"] = "100"
	if got := resent(c, desired); len(got) > 0 {
		t.Errorf("with auto scaling, the warning names %v", got)
	}
}
