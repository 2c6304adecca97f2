package objectstoretest

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func listBounds(t *testing.T, s objectstore.Store) {
	for _, key := range []string{"p/a", "p/b/1", "p/b/2", "p/c", "p/d/1", "p/e", "q"} {
		put(t, s, key, "body", objectstore.Condition{})
	}

	wantKeysWithin(t, s, "p/", objectstore.Bounds{Folders: []string{"p/b/"}}, "p/a", "p/c", "p/d/1", "p/e")
	wantKeysWithin(t, s, "p/", objectstore.Bounds{Delimiter: "/"}, "p/a", "p/c", "p/e")
	wantKeysWithin(t, s, "p/", objectstore.Bounds{After: "p/c"}, "p/d/1", "p/e")
	wantKeysWithin(t, s, "p/", objectstore.Bounds{Limit: 2}, "p/a", "p/b/1")

	// The limit counts only the keys that the other bounds leave.
	wantKeysWithin(t, s, "p/", objectstore.Bounds{Folders: []string{"p/b/"}, After: "p/a", Limit: 2}, "p/c", "p/d/1")
}

func durablePut(t *testing.T, s objectstore.Store) {
	put(t, s, "a", "first", objectstore.Condition{Durable: true})
	etag := put(t, s, "a", "second", objectstore.Condition{Durable: true})

	_, err := s.Put(ctx(), "a", []byte("refused"), objectstore.Condition{IfNoneMatch: true, Durable: true})
	wantErr(t, err, objectstore.ErrPrecondition)

	put(t, s, "a", "third", objectstore.Condition{IfMatch: etag, Durable: true})
	wantBody(t, s, "a", "third")
}

func versions(t *testing.T, s objectstore.Store) {
	bucket := s.Versioning()
	if bucket == nil {
		t.Fatal("the store offers no versions")
	}
	put(t, s, "a", "body", objectstore.Condition{})
	put(t, s, "ab", "other", objectstore.Condition{})
	if err := s.Delete(ctx(), "a", objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}

	listed, err := bucket.Versions(ctx(), "a")
	if err != nil {
		t.Fatal(err)
	}
	if len(listed) != 2 || !listed[0].Deleted {
		t.Fatalf("the versions are %+v, want a delete marker and a version", listed)
	}

	body, err := bucket.GetVersion(ctx(), "a", listed[1].ID)
	if err != nil {
		t.Fatal(err)
	}
	if string(body) != "body" {
		t.Fatalf("the version has the body %q, want that of the write", body)
	}
	wantDeletedKeys(t, bucket, "a")

	if err := objectstore.EraseVersions(ctx(), bucket, "a"); err != nil {
		t.Fatal(err)
	}
	wantDeletedKeys(t, bucket)
}

func wantDeletedKeys(t *testing.T, bucket objectstore.Versioned, want ...string) {
	t.Helper()
	got, err := bucket.DeletedKeys(ctx(), "")
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the deleted keys are %q, want %q", got, want)
	}
}
