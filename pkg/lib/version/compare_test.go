package version

import "testing"

func TestOnlyVersionNumbersHaveAnOrder(t *testing.T) {
	for _, pair := range [][2]string{
		{"0.2.0", "0.3.0-dev+f579eef"}, {"0.3.0-dev+f579eef.dirty", "0.3.0"}, {"v0.9.0", "0.10.0"}, {"v0.2.0-3-gabc1234-dirty", "0.2.1"},
		{"2baf932", "f579eef"}, {"f579eef", "0.3.0"}, {"dev", "0.3.0"},
	} {
		if !Older(pair[0], pair[1]) || Older(pair[1], pair[0]) {
			t.Errorf("%s is not older than %s", pair[0], pair[1])
		}
	}
	for _, pair := range [][2]string{
		{"v0.3.0", "0.3.0"}, {"0.3.0-dev+aaaaaaa", "0.3.0-dev+bbbbbbb"}, {"v0.2.0-3-gabc1234", "0.2.0"}, {"1234567", "0.3.0"}, {"", "0.3.0"}, {"emulated", "0.3.0"},
	} {
		if Older(pair[0], pair[1]) || Older(pair[1], pair[0]) {
			t.Errorf("%s and %s have an order", pair[0], pair[1])
		}
	}
}
