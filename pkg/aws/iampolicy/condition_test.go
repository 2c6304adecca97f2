package iampolicy

import "testing"

func TestNotActionAndNotResource(t *testing.T) {
	d := parse(t, `{"Version":"2012-10-17","Statement":[
		{"Sid":"Power","Effect":"Allow","NotAction":["iam:*","organizations:*"],"Resource":"*"},
		{"Sid":"Roles","Effect":"Allow","Action":"iam:PassRole","NotResource":["arn:aws:iam::1:role/admin","arn:aws:iam::1:role/own/${aws:userid}"]},
		{"Sid":"Guard","Effect":"Deny","Action":"s3:DeleteBucket","NotResource":"arn:aws:s3:::scratch-*"}]}`)
	for _, c := range []struct {
		action, resource string
		allowed          bool
	}{
		{"sqs:CreateQueue", "arn:aws:sqs:eu-west-1:1:q", true},
		{"IAM:CreateRole", "arn:aws:iam::1:role/r", false},
		{"iam:PassRole", "arn:aws:iam::1:role/r", true},
		{"iam:PassRole", "arn:aws:iam::1:role/admin", false},
		{"iam:PassRole", "arn:aws:iam::1:role/own/me", false},
		{"s3:DeleteBucket", "arn:aws:s3:::scratch-1", true},
		{"s3:DeleteBucket", "arn:aws:s3:::records", false},
	} {
		got, err := Evaluate(Call{Action: c.action, Resource: c.resource, Context: map[string][]string{"aws:userid": {"me"}}}, d)
		if err != nil || got.Allowed != c.allowed {
			t.Errorf("%s on %s: allowed %t, %v", c.action, c.resource, got.Allowed, err)
		}
	}
}

func TestConditionsEvaluateAsInIAM(t *testing.T) {
	for _, c := range []struct {
		operator, pattern string
		value             string // "" means that the request does not have the condition key
		holds             bool
	}{
		{"StringEquals", "a", "a", true},
		{"StringEquals", "a", "A", false},
		{"StringEquals", "a", "", false},
		{"StringEqualsIfExists", "a", "", true},
		{"StringEqualsIgnoreCase", "a", "A", true},
		{"StringNotEqualsIgnoreCase", "a", "A", false},
		{"StringNotEquals", "a", "b", true},
		{"StringNotEquals", "a", "", true},
		{"StringNotLike", "a*", "ab", false},
		{"ArnLike", "arn:aws:s3:::b/*", "arn:aws:s3:::b/a:b", true},
		{"ArnEquals", "arn:aws:sns:*:1:t", "arn:aws:sns:eu-west-1:2:1:t", false}, // a wildcard does not match across the colons between ARN parts
		{"ArnLike", "arn:*:iam::*:role/r", "arn:aws:iam::1:role/r", true},
		{"ArnNotEquals", "arn:aws:iam::1:role/r", "arn:aws:iam::1:role/s", true},
		{"Bool", "true", "True", true},
		{"Null", "true", "", true},
		{"Null", "false", "", false},
		{"NumericLessThan", "10", "9", true},
		{"NumericLessThan", "10", "10.0", false},
		{"NumericLessThanEquals", "10", "10.0", true},
		{"NumericGreaterThan", "1000000", "1e7", true},
		{"NumericGreaterThanEquals", "10", "x", false},
		{"NumericNotEquals", "10", "10", false},
		{"DateLessThan", "2030-01-01T00:00:00Z", "2029-12-31T23:59:59Z", true},
		{"DateGreaterThan", "2030-01-01", "1893456001", true}, // the Unix time is one second after the date
		{"DateGreaterThanEquals", "2030-01-01T01:00:00+01:00", "2030-01-01T00:00:00Z", true},
		{"DateNotEquals", "2030-01-01", "2030-01-01T00:00:00Z", false},
		{"IpAddress", "203.0.113.0/24", "203.0.113.9", true},
		{"IpAddress", "203.0.113.9", "203.0.113.9", true},
		{"IpAddress", "203.0.113.0/24", "198.51.100.1", false},
		{"NotIpAddress", "2001:db8::/32", "2001:db8::1", false},
		{"NotIpAddress", "2001:db8::/32", "203.0.113.9", true},
		{"BinaryEquals", "QmluYXJ5", "QmluYXJ5", true},
	} {
		context := map[string][]string{"K": nil}
		if c.value != "" {
			context["K"] = []string{c.value}
		}
		if got, err := holds(c.operator, "k", []string{c.pattern}, context); err != nil || got != c.holds {
			t.Errorf("%s %q of %q: %t, %v", c.operator, c.pattern, c.value, got, err)
		}
	}
	d := parse(t, `{"Statement":{"Effect":"Allow","Action":"a:b","Resource":"*","Condition":{"NumericLessThan":{"s3:max-keys":2000000}}}}`)
	got, err := Evaluate(Call{Action: "a:b", Resource: "*", Context: map[string][]string{"s3:max-keys": {"1999999"}}}, d)
	if err != nil || !got.Allowed {
		t.Errorf("a number that is written as one: %+v, %v", got, err)
	}
}
