package physical

import (
	"strings"
	"testing"
)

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

func TestTheLongestNameInATextCounts(t *testing.T) {
	x := Index[string]{}
	for _, entry := range [][2]string{
		{"blue", "bucket"}, {"api", "short"}, {"blue/api", "long"}, {"orders", "table"}, {"orders", "queue"}, {"https://sqs/1/orders", "queue"},
	} {
		x.Add(entry[0], entry[1])
	}
	for text, want := range map[string]string{
		"host/blue/api:latest": "long", "navy-blue/api": "short", "blue api": "bucket short", "orders": "table|queue",
		"https://sqs/1/orders": "queue", "orders.main": "", "größe orders-2": "", "": "",
	} {
		var got []string
		for _, m := range Find(text, x) {
			got = append(got, strings.Join(m.Of, "|"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("Find(%q) = %q, want %q", text, got, want)
		}
	}
}
