package uniqueid

import (
	"strings"
	"testing"
)

// The IDs are those that the CDK has written for examples/orders.
func TestAnIDIsTheOneThatTheCDKGenerates(t *testing.T) {
	for path, want := range map[string]string{
		"Queue-Url":                   "QueueUrl",
		"Orders/Resource":             "OrdersA9B65338",
		"Orders/Default/Resource":     "OrdersA9B65338",
		"Worker/ServiceRole/Resource": "WorkerServiceRole8543584E",
	} {
		if got := Of(strings.Split(path, "/")); got != want {
			t.Errorf("the ID of %s is %s, want %s", path, got, want)
		}
	}
}
