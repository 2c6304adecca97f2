package stacklimit

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

func TestHowManyStacksRunAtOnce(t *testing.T) {
	bySize := request.Options{MoreSmallStacks: true}
	stacks := func(size int, first ...int) []int { return append(first, slices.Repeat([]int{size}, 30)...) }
	for name, c := range map[string]struct {
		options  request.Options
		capacity int
		sizes    []int
		want     int
	}{
		"a zero from an earlier client means four":      {request.Options{}, 0, stacks(1), 4},
		"sixteen small stacks run at once":              {bySize, 0, stacks(1), 16},
		"160 operations fit":                            {bySize, 0, stacks(32), 5},
		"161 operations don't fit":                      {bySize, 0, stacks(32, 33), 4},
		"four stacks run however large they are":        {bySize, 0, stacks(500), 4},
		"a large stack counts against the small ones":   {bySize, 0, stacks(10, 100), 7},
		"a given number is not exceeded":                {request.Options{Stacks: 4, MoreSmallStacks: true}, 0, stacks(1), 4},
		"a given number is reached":                     {request.Options{Stacks: 20}, 0, stacks(500), 20},
		"each stack needs an invocation":                {request.Options{Stacks: 20}, 3, stacks(1), 3},
		"four stacks may use all of the capacity":       {bySize, 20, stacks(10), 4},
		"small stacks get what a larger one can't use":  {bySize, 20, stacks(2, 100), 8},
		"small stacks get what the division has left":   {bySize, 7, stacks(10), 7},
		"a stack without planned operations needs some": {bySize, 8, stacks(0, 9, 9), 6},
	} {
		got := 0
		for got < len(c.sizes) && Allows(c.options, c.capacity, c.sizes[:got+1]) {
			got++
		}
		if got != c.want {
			t.Errorf("%s: got %d stacks, want %d", name, got, c.want)
		}
	}
}

func TestAGivenNumberOfStacksOverridesTheLimitOnOperations(t *testing.T) {
	for _, c := range []struct{ operations, stacks, want int }{{0, 8, 0}, {2, 0, 2}, {2, 8, 8}, {10, 8, 10}} {
		if got := Concurrency(request.Options{Concurrency: c.operations, Stacks: c.stacks}); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
