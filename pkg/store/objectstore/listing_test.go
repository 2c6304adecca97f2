package objectstore_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/pagedlist"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestBoundsGiveTheSameKeysInEveryStoreAndSavePagesInS3(t *testing.T) {
	objects := &memory.Objects{}
	keys := []string{"p/A", "p/many.", "p/many0", "p/z", "q"}
	for n := range 4000 {
		keys = append(keys, fmt.Sprintf("p/many/%04d", n), fmt.Sprintf("r/many/é%04d", n))
	}
	for _, key := range append(keys, "r/z") {
		if _, err := objects.Put(t.Context(), key, nil, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		prefix string
		bounds objectstore.Bounds
		want   []string
		pages  int
	}{
		"a folder is skipped":              {"p/", objectstore.Bounds{Folders: []string{"p/many/"}}, keys[:4], 2},
		"a folder has names after a tilde": {"r/", objectstore.Bounds{Folders: []string{"r/many/"}}, []string{"r/z"}, 6},
		"a delimiter follows the prefix":   {"p/", objectstore.Bounds{Delimiter: "/"}, keys[:4], 1},
		"a listing is resumed":             {"p/", objectstore.Bounds{After: "p/many/1999", Limit: 2}, []string{"p/many/2000", "p/many/2001"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			pages := 0
			for _, store := range []objectstore.Store{objects, pagedlist.Objects{Objects: objects, OnPage: func() { pages++ }}} {
				infos, err := store.List(t.Context(), test.prefix, test.bounds)
				var got []string
				for _, info := range infos {
					got = append(got, info.Key)
				}
				if err != nil || !slices.Equal(got, test.want) {
					t.Errorf("%T lists %q with the error %v, want %q", store, got, err, test.want)
				}
			}
			if pages != test.pages {
				t.Errorf("the listing took %d pages, want %d", pages, test.pages)
			}
		})
	}
}
