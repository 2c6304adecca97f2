package eventual

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The tables must refer only to types and properties that the schemas have.
func TestRulesMatchTheSchemas(t *testing.T) {
	known := func(name string) *schema.Type {
		t.Helper()
		s, ok := schema.Lookup(name)
		if !ok {
			t.Errorf("there is no type %s", name)
		}
		return s
	}
	has := func(s *schema.Type, path string) bool {
		// The schema does not describe the inside of an IAM policy document, so check only the part of the path before "/Statement".
		head, _, _ := strings.Cut(path, "/Statement")
		return path == "*" || s.At(strings.Split(head, "/")) != nil
	}
	for _, r := range rules {
		if r.Code == "" || r.Status < 400 || r.Message == "" || r.Source == "" || len(r.After) == 0 || r.Lag.Share == 0 {
			t.Errorf("the rule of %v about %s is not complete", r.Types, r.Of)
		}
		known(r.Of)
		for _, name := range r.Types {
			if strings.Contains(name, "*") {
				continue
			}
			s := known(name)
			found := false
			for _, path := range r.At {
				found = found || has(s, path)
			}
			if !found {
				t.Errorf("%s has none of %v", name, r.At)
			}
		}
		if r.Lag.Least > r.Lag.Most || max(r.Lag.Most, r.Lag.Longest) > Horizon {
			t.Errorf("the lag of %s: %s is %+v", r.Service(), r.Message, r.Lag)
		}
	}
	for _, g := range grants {
		if !has(known(g.Type), g.At) || !Matters(g.Of, Granted) {
			t.Errorf("%+v means nothing", g)
		}
	}
	for _, r := range reports {
		if !Matters(r.Of, r.Event) {
			t.Errorf("nobody minds %+v", r)
		}
	}
	for _, l := range readDelays {
		if l.source == "" {
			t.Errorf("%s has no source", l.types)
		}
	}
}

func TestNamesOfOneResource(t *testing.T) {
	for value, want := range map[string]string{
		"r":                                  "r",
		"team/secret":                        "team/secret",
		"arn:aws:iam::1:role/service-role/r": "r",
		"https://sqs.eu-west-1.amazonaws.com/1/q":    "q",
		"arn:aws:sqs:eu-west-1:1:q":                  "q",
		"arn:aws:lambda:eu-west-1:1:function:f":      "f",
		"arn:aws:lambda:eu-west-1:1:function:f:prod": "f",
		"arn:aws:kms:eu-west-1:1:key/0a1b-2c3d":      "0a1b-2c3d",
	} {
		if got := NameOf(value); got != want {
			t.Errorf("%s is called %q, want %q", value, got, want)
		}
	}
}

func TestLagsAreDrawnFromTheSeed(t *testing.T) {
	const n = 4000
	at, longer := 0, 0
	for seed := range uint64(n) {
		news := News{role, "r", Made}
		d := access.Draw(seed, "Lambda", news)
		if d != access.Draw(seed, "Lambda", news) {
			t.Fatal("one seed draws two lags")
		}
		switch {
		case d == 0:
			at++
		case d > access.Longest:
			t.Fatalf("it lasts %v", d)
		case d > access.Most:
			longer++
		}
	}
	if share := float64(at) / n; share < 0.07 || share > 0.13 {
		t.Errorf("%.2f are known at once, want a tenth", share)
	}
	if share := float64(longer) / n; share < 0.01 || share > 0.05 {
		t.Errorf("%.3f last longer than %v", share, access.Most)
	}
	if d := (Lag{Share: 1, Least: time.Minute, Most: time.Minute}).Draw(3, "SQS", News{queue, "q", Deleted}); d != time.Minute {
		t.Errorf("a queue's name rests for %v", d)
	}
}

func TestCallsAreFoundByOperationOrPath(t *testing.T) {
	for _, c := range []struct {
		names []string
		want  string
	}{
		{[]string{"lambda POST /2015-03-31/functions"}, "The role defined for the function cannot be assumed by Lambda."},
		{[]string{"lambda CreateFunction", "lambda POST /2015-03-31/functions/f/policy?x=1"}, "The provided principal was invalid."},
		{[]string{"s3 PUT /b?policy="}, "Invalid principal in policy"},
		{[]string{"s3 PUT /b"}, ""},
		{[]string{"ec2 DeleteVpc"}, ""},
		{[]string{"ec2 CreateSubnet"}, "The vpc ID '{}' does not exist"},
	} {
		found := ForCall(c.names...)
		if len(found) == 0 && c.want == "" {
			continue
		}
		if len(found) == 0 || c.want == "" || !strings.HasPrefix(found[0].Message, c.want) {
			t.Errorf("%v has %d rules, want %q", c.names, len(found), c.want)
		}
	}
	if lists := ListedBy("iam ListRoles"); lists == nil || !lists(role) || lists(queue) {
		t.Error("iam ListRoles doesn't list roles alone")
	}
	if ListedBy("sqs ListQueues") != nil {
		t.Error("queues are listed late")
	}
	said := Rule{Message: "'{}' is not for {Name}"}.Says(News{Name: "r"}, func(member string) string { return "the " + member })
	if said != "'r' is not for the Name" {
		t.Errorf("it says %q", said)
	}
}
