package resourcetype

import (
	"strings"
	"testing"
)

func TestAStackNameIsCutOnlyWhereTheLogicalIDWouldBeLost(t *testing.T) {
	for length, want := range map[int]int{10: 10, 46: 46, 47: 25, 200: 25} {
		got := StackInName(NameRule{MaxLen: 64}, strings.Repeat("s", length), strings.Repeat("L", 40), "0123456789ab")
		if len(got) != want {
			t.Errorf("%d of %d characters stay, want %d", len(got), length, want)
		}
	}
}

func TestLongStackNamesStayDistinct(t *testing.T) {
	longest := strings.Repeat("s", 128)
	a := LimitedStackName(longest + "a")
	if LimitedStackName(longest) != longest || len(a) != 128 || a == LimitedStackName(longest+"b") {
		t.Errorf("the name is %s", a)
	}
}
