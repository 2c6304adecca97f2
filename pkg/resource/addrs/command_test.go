package addrs

import "testing"

func TestACommandNamesAStackByAllThatIsKnown(t *testing.T) {
	const account = "111122223333"
	for stack, want := range map[StackRef]string{
		{Account: account, Region: "eu-west-1", Name: "Shop"}:       "111122223333/eu-west-1/Shop",
		{Account: account, Region: "eu-west-1", Name: "Shop~Inner"}: "'111122223333/eu-west-1/Shop~Inner'",
		{Account: account, Name: "Shop"}:                            "111122223333/Shop",
		{Account: account, Region: "global", Name: "_owners"}:       "111122223333/_owners",
		{Region: "eu-west-1", Name: "Shop"}:                         "Shop",
	} {
		if got := InCommand(stack, stack); got != want {
			t.Errorf("%s is written as %s, want %s", stack, got, want)
		}
	}
}
