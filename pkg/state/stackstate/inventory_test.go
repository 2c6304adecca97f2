package stackstate_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestAnInventoryFindsEveryKindOfKeyAndReadsEachAccountOnce(t *testing.T) {
	objects := &memory.Objects{}
	sidecar := func(account string) string { return `{"version":1,"next":{"account":"` + account + `"}}` }
	for key, body := range map[string]string{
		"cdkd/Own/eu-west-1/state.json":                  "",
		"cdkd/Own/eu-west-1/rollback-journal.json":       "",
		"cdkd/Own/eu-west-1/deployments/1.jsonl":         "",
		"cdkd/Own/eu-west-1/deployments/2.jsonl":         "",
		"cdkd/Own/eu-west-1/deployments/index.json":      "",
		"slipway/stacks/Own/eu-west-1/sidecar.json":      sidecar("1"),
		"cdkd/Released/eu-west-1/state.json":             "",
		"slipway/stacks/Released/eu-west-1/sidecar.json": sidecar("2"),
		"cdkd/Moving/eu-west-1/state.json":               "",
		"slipway/stacks/Moving/eu-west-1/sidecar.json":   sidecar("2"),
		"cdkd/_accounts/2/Moving/eu-west-1/state.json":   "",
		"cdkd/_accounts/3/First/us-east-1/lock.json":     "",
		"cdkd/Destroyed/eu-west-1/deployments/1.jsonl":   "",
		"cdkd/Version1/state.json":                       `{"version":1,"region":"us-east-1","resources":{}}`,
		"cdkd/_owners/global/lock.json":                  "",
		"cdkd/_accounts/2/_index/eu-west-1/exports.json": "",
	} {
		if _, err := objects.Put(t.Context(), key, []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	var reads atomic.Int64
	counted := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if strings.HasSuffix(c.Of, ".json") && !strings.Contains(c.Of, "Version1") {
			reads.Add(1)
		}
		return do(objects)
	})
	bucket, cache := stackstate.New(&state.Store{Objects: counted, Account: "1"}, nil), &stackstate.AccountCache{}
	for range 2 {
		all, err := bucket.Inventory(t.Context(), cache)
		var got []string
		for _, l := range all {
			got = append(got, fmt.Sprintf("%s prefix=%t state=%t lock=%t journal=%t last=%s", l, l.AccountPrefix, l.Object.ETag != "", l.Locked, l.Journal, l.LastRun))
		}
		const want = `1/eu-west-1/Own prefix=false state=true lock=false journal=true last=2
1/us-east-1/Version1 prefix=false state=true lock=false journal=false last=
2/eu-west-1/Moving prefix=true state=true lock=false journal=false last=
2/eu-west-1/Released prefix=false state=true lock=false journal=false last=
3/us-east-1/First prefix=true state=false lock=true journal=false last=`
		if err != nil || strings.Join(got, "\n") != want || reads.Load() != 3 {
			t.Errorf("after %d reads the inventory is\n%s\n%v", reads.Load(), strings.Join(got, "\n"), err)
		}
	}
}
