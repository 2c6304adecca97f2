package direct

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
)

func TestAfterASynthesisOfAnyLengthTheAssetStorageIsKnownWithoutARequest(t *testing.T) {
	for synthesis := 500 * time.Millisecond; synthesis < 3*warmEvery; synthesis += 700 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			requests := new(atomic.Int32)
			p := countingPlaneWithLatency(t, requests, shortKeysFirst)
			defer func() {
				if err := p.Close(); err != nil {
					t.Error(err)
				}
			}()
			p.OwnStorage = true
			p.Roles = map[string]string{p.Account: "arn:aws:iam::111111111111:role/deploy"}
			want := assetstore.OwnNames(p.Account, p.Region)
			if _, err := assetstore.Write(t.Context(), p.bucket, p.Region, want, time.Now()); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), synthesis)
			defer cancel()
			if err := p.warmUp(ctx); err != nil {
				t.Fatal(err)
			}
			before := requests.Load()
			got, err := assetstore.Read(t.Context(), p.Engine.Objects, p.Region)
			if sent := requests.Load() - before; err != nil || got != want || sent != 0 {
				t.Errorf("after %v, the storage is %v (%v) after %d requests; want %v without any", synthesis, got, err, sent, want)
			}
		})
	}
}
