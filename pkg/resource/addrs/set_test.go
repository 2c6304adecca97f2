package addrs

import "testing"

func TestTheAccountIsShownOnlyAmongSeveral(t *testing.T) {
	web := StackRef{Account: "1", Region: "us", Name: "web"}
	api := StackRef{Account: "2", Region: "us", Name: "api"}
	europe := StackRef{Account: "1", Region: "eu", Name: "web"}
	for _, c := range []struct {
		name                    string
		set                     *Set
		label, environment, key string
	}{
		{"one stack, added twice", Of(web, web), "web", "us", "web"},
		{"a stack without an account does not count", Of(web, StackRef{Name: "web"}), "web", "us", "web"},
		{"two regions", Of(web, europe), "web", "us", "1/us/web"},
		{"two accounts", Of(web, api), "1/web", "1, us", "web"},
		{"two accounts and two regions", Of(web, api, europe), "1/us/web", "1, us", "1/us/web"},
	} {
		got := [3]string{c.set.Label(web), c.set.Environment(web), c.set.Key(web)}
		if want := [3]string{c.label, c.environment, c.key}; got != want {
			t.Errorf("%s: got %q, want %q", c.name, got, want)
		}
	}
}
