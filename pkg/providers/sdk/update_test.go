package sdk

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func update(from, to map[string]any) provider.Request {
	req := request(to)
	req.PhysicalID = "q"
	req.Previous = from
	return req
}

func (b *bench) puts() []string {
	return slices.DeleteFunc(slices.Clone(b.store.calls), func(call string) bool { return !strings.HasPrefix(call, "Put") })
}

func TestAnUpdateThatIsRejectedBeforeItsFirstRequestHadNoEffect(t *testing.T) {
	k := kind(ByName)
	k.CheckUpdate = func(c *Call[*store]) error {
		if c.Text("DelaySeconds") == "9" {
			return Invalid("too long")
		}
		return nil
	}
	for _, to := range []map[string]any{{"QueueName": "other"}, {"QueueName": "q", "DelaySeconds": "9"}} {
		b := newBench(t, k)
		if _, err := b.p.Update(t.Context(), update(map[string]any{"QueueName": "q"}, to)); !hadNoEffect(err) || len(b.store.calls) > 0 {
			t.Errorf("the update to %v calls %v and ends with %v", to, b.store.calls, err)
		}
	}
	b := newBench(t, k)
	b.store.fail = once("Put DelaySeconds", false, coded("ValidationError"))
	if _, err := b.p.Update(t.Context(), update(map[string]any{}, map[string]any{"DelaySeconds": "1"})); err == nil || hadNoEffect(err) {
		t.Errorf("an update that has sent a request ends with %v, and no effect is %t", err, hadNoEffect(err))
	}
}

func TestStatingTheImpliedValueOfACreateOnlyPropertyIsNotAChange(t *testing.T) {
	k := kind(ByName)
	k.Implied = map[string]any{"FifoQueue": false}
	unstated := map[string]any{}
	stated := map[string]any{"FifoQueue": "false"}
	other := map[string]any{"FifoQueue": true}
	for _, c := range []struct {
		from, to  map[string]any
		immutable bool
	}{{unstated, stated, false}, {stated, unstated, false}, {unstated, other, true}, {other, unstated, true}, {other, stated, true}} {
		b := newBench(t, k)
		b.store.things["q"] = &thing{properties: map[string]any{}}
		_, err := b.runStep(b.p.Update, update(c.from, c.to))
		if (provider.KindOf(err) == provider.KindImmutable) != c.immutable || err != nil && !c.immutable || len(b.puts()) > 0 {
			t.Errorf("from %v to %v: %v, %v", c.from, c.to, b.puts(), err)
		}
	}
}

func TestARemovedSettingIsKeptResetOrRestored(t *testing.T) {
	k := kind(ByName)
	var sent map[string]any
	settings := []string{"BackupRetentionPeriod", "DeletionProtection"}
	k.Facets = []Facet[*store]{{
		Properties: settings, Defaults: map[string]any{"BackupRetentionPeriod": 1, "DeletionProtection": false},
		Put: func(_ context.Context, c *Call[*store]) error { sent = c.Changes(settings...); return nil },
	}}
	for _, c := range []struct {
		name   string
		former map[string]any
		want   string
	}{
		{"a deploy keeps one and resets the other", nil, `{"BackupRetentionPeriod":1}`},
		{"a rollback restores both", map[string]any{"BackupRetentionPeriod": 35, "DeletionProtection": false}, `{"BackupRetentionPeriod":35,"DeletionProtection":false}`},
		{"a rollback leaves what had the value already", map[string]any{"BackupRetentionPeriod": 7, "DeletionProtection": true}, `{}`},
		{"a rollback resets what was unset", map[string]any{"DeletionProtection": nil}, `{"BackupRetentionPeriod":1,"DeletionProtection":false}`},
	} {
		b := newBench(t, k)
		b.store.things["q"] = &thing{properties: map[string]any{}}
		sent = map[string]any{}
		req := update(map[string]any{"BackupRetentionPeriod": 7, "DeletionProtection": true}, map[string]any{})
		req.Type = "AWS::RDS::DBCluster"
		req.Former = c.former
		req.Undoing = c.former != nil
		if _, err := b.runStep(b.p.Update, req); err != nil || Text(sent) != c.want {
			t.Errorf("%s: it sends %s, want %s: %v", c.name, Text(sent), c.want, err)
		}
	}
}
