package physical

import "testing"

func TestANameCountsOnlyAsAWhole(t *testing.T) {
	for text, want := range map[string]bool{
		"web": true, "service/main/web": true, "web.s3.amazonaws.com": true, "web-2 web": true,
		"web-2": false, "cobweb": false, "{{resolve:secretsmanager:web:SecretString}}": false,
	} {
		if got := Mentions(text, []string{"web"}); got != want {
			t.Errorf("Mentions(%q) = %v", text, got)
		}
	}
}

func TestAChangedValueCountsOnlyAsAWhole(t *testing.T) {
	const version = "function:api:"
	for _, c := range []struct {
		from, to, text string
		want           bool
	}{
		{"1", "2", "1/invocations", true},
		{"1", "2", "1-live", true},
		{"1", "2", "12", false},
		{"12", "1", "12/invocations", true},
		{"1", "12", "12", false},
	} {
		if got := (ChangedValue{version + c.from, version + c.to}).Outdates(version + c.text); got != c.want {
			t.Errorf("from version %s to %s: Outdates(%q) = %t", c.from, c.to, version+c.text, got)
		}
	}
}
