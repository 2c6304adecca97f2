package sample

import "testing"

func TestSample(t *testing.T) {
	unchecked(1, 2)
	if spare(14) != 10 || !adult(18) || minor(30) || greet("you") != "hello you" || count(3) != 3 {
		t.Fail()
	}
}
