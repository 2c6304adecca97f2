package sample

import (
	"slices"
	"strconv"
	"testing"
)

var cases = []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}

func TestEveryCaseRunsUnlessASampleIsRequested(t *testing.T) {
	for _, stride := range []string{"", "0", "1"} {
		t.Setenv(strideVariable, stride)
		if got := Of(t, cases); !slices.Equal(got, cases) || Count(t, 7) != 7 {
			t.Errorf("with %q it takes %v", stride, got)
		}
	}
}

func TestConsecutiveSeedsCoverEveryCaseOnce(t *testing.T) {
	t.Setenv(strideVariable, "4")
	var all []int
	for seed := range 4 {
		t.Setenv(seedVariable, strconv.Itoa(seed+17))
		all = append(all, Of(t, cases)...)
	}
	slices.Sort(all)
	if !slices.Equal(all, cases) {
		t.Errorf("four samples have %v", all)
	}
}

func TestAShortSweepKeepsOneCase(t *testing.T) {
	t.Setenv(strideVariable, "100")
	if got := Of(t, cases); len(got) != 1 || Count(t, 0) != 0 {
		t.Errorf("it takes %v", got)
	}
}

func TestOnlyAQuickRunSkipsASlowTest(t *testing.T) {
	t.Setenv(strideVariable, "5")
	for quick, want := range map[string]bool{"": true, "1": false} {
		t.Setenv(quickVariable, quick)

		ran := false
		t.Run("quick="+quick, func(t *testing.T) {
			Slow(t)
			ran = true
		})

		if ran != want {
			t.Errorf("with %s=%q, the slow test ran: %t", quickVariable, quick, ran)
		}
	}
}
