package resourcetype

import (
	"slices"
	"testing"
)

func TestStorageThatGrowsByItselfIsNotSaidToBeOverwritten(t *testing.T) {
	desired := map[string]any{"StorageType": "gp3", "AllocatedStorage": "20"}
	if got := Resent("AWS::RDS::DBInstance", []string{"StorageType"}, desired); !slices.Equal(got, []string{"AllocatedStorage"}) {
		t.Errorf("without auto scaling, the warning names %v", got)
	}
	desired["MaxAllocatedStorage"] = "100"
	if got := Resent("AWS::RDS::DBInstance", []string{"StorageType"}, desired); len(got) > 0 {
		t.Errorf("with auto scaling, the warning names %v", got)
	}
}
