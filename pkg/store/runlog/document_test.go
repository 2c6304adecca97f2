package runlog_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestEntriesIncludeTheirVersion(t *testing.T) {
	for _, entry := range []any{runlog.Header{RunID: "r"}, runlog.Op{OpID: "A"}, runlog.Event{Version: runlog.EventVersion, ID: "1"}} {
		if body, err := runlog.Encode(entry); err != nil || !strings.HasPrefix(string(body), `{"v":1,`) {
			t.Errorf("%T becomes %s, %v", entry, body, err)
		}
	}
}

func TestEntriesThatCannotBeRead(t *testing.T) {
	for _, c := range []struct {
		name, body string
		into       any
		want       string
		newer      bool
	}{
		{"a header of a newer release", `{"v":2,"runId":"r"}`, &runlog.Header{}, "the entry has the newer format version 2", true},
		{"an event of a newer release", `{"v":9,"id":"1"}`, &runlog.Event{}, "newer format version 9", true},
		{"an operation with a newer handle", `{"opId":"A","handle":{"version":3,"provider":"cloudcontrol","data":{}}}`, &runlog.Op{}, "the handle in the entry has the newer format version 3", true},
		{"a header of nothing", `{}`, &runlog.Header{}, "no field runId", false},
		{"an operation of nothing", `{"v":1}`, &runlog.Op{}, "no field opId", false},
		{"an event of nothing", `{"v":1}`, &runlog.Event{}, "no field id", false},
		{"a wrong member", `{"runId":"r","epoch":"one"}`, &runlog.Header{}, "field epoch is of the kind string", false},
	} {
		err := runlog.Decode("the entry", []byte(c.body), c.into)
		var newer *format.NewerError
		if err == nil || !strings.Contains(err.Error(), c.want) || errors.As(err, &newer) != c.newer || !format.IsRefused(err) {
			t.Errorf("%s: got %v, want a format error containing %q (newer version: %v)", c.name, err, c.want, c.newer)
		}
	}
}

func TestAnOperationOfAnOlderReleaseIsRead(t *testing.T) {
	var op runlog.Op
	body := `{"opId":"A","status":"RUNNING","handle":{"version":1,"provider":"cloudcontrol","data":{"requestToken":"t"}}}`
	if err := runlog.Decode("the entry", []byte(body), &op); err != nil {
		t.Fatal(err)
	}
	if op.OpID != "A" || op.Handle == nil || op.Handle.Version != provider.HandleVersion || string(op.Handle.Data) != `{"requestToken":"t"}` {
		t.Fatalf("got %+v, want operation A with its request token in a handle of the current version", op)
	}
}
