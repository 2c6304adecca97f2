package secrets

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
)

func TestAProcessForgetsTheSecretsOfRunsThatItHasLeft(t *testing.T) {
	e := &Resolvers{}
	held := func() int {
		n := 0
		e.byRun.Range(func(any, any) bool { n++; return true })
		return n
	}
	one := e.of(nil, "run-0", nil)
	if e.of(nil, "run-0", nil) != one {
		t.Error("a run has two resolvers")
	}
	if e.of(nil, "run-0", &acting.Role{ARN: "a"}) == one || e.of(nil, "run-0", &acting.Role{ARN: "a"}) == e.of(nil, "run-0", &acting.Role{ARN: "b"}) {
		t.Error("two roles share what was read")
	}
	for range 20 { // which ones are forgotten is left to chance
		e = &Resolvers{}
		for i := range 8 {
			e.of(nil, fmt.Sprint("run-", i+1), nil)
		}
		if n := held(); n != 8 {
			t.Fatalf("%d resolvers are held, want all of 8", n)
		}
	}
	for i := range 50 {
		id := fmt.Sprint("later-", i)
		if r := e.of(nil, id, nil); e.of(nil, id, nil) != r {
			t.Fatal("the run at work is forgotten")
		}
	}
	if n := held(); n > 9 {
		t.Errorf("%d resolvers are held", n)
	}
	e.Forget("later-49")
	e.byRun.Range(func(key, _ any) bool {
		if key.(resolverKey).root == "later-49" {
			t.Error("a run that has ended is not forgotten")
		}
		return true
	})
	if n := held(); n < 7 {
		t.Errorf("%d resolvers are left of the other runs", n)
	}
}
