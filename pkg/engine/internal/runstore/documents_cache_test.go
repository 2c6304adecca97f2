package runstore

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
)

func TestTheDocumentCacheKeepsOnlyTheLatestDocumentsAndNoError(t *testing.T) {
	objects := &memory.Objects{}
	var cache DocumentCache
	found := func(run int) bool {
		_, err := cache.Views(t.Context(), objects, fmt.Sprint("run", run))
		if err != nil && !IsAbsent(err) {
			t.Fatal(err)
		}
		return err == nil
	}
	for run := range maxCachedDocuments + 1 {
		key := ViewsKey(fmt.Sprint("run", run))
		if found(run) {
			t.Errorf("%s is found before it is stored", key)
		}
		if err := PutOnce(t.Context(), objects, key, &PlanViews{}); err != nil || !found(run) {
			t.Fatalf("%s is not found after it is stored: %v", key, err)
		}
		if err := Delete(t.Context(), objects, key); err != nil {
			t.Fatal(err)
		}
	}
	if found(0) || !found(1) || !found(maxCachedDocuments) {
		t.Errorf("the cache does not have exactly the latest %d documents", maxCachedDocuments)
	}
}
