package state

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

type countedGets struct {
	objectstore.Store
	gets atomic.Int32
}

func (s *countedGets) Get(ctx context.Context, key string) (objectstore.Object, error) {
	s.gets.Add(1)
	return s.Store.Get(ctx, key)
}

func TestASearchReadsOnlyTheStatesThatHaveChanged(t *testing.T) {
	const region = "eu-west-1"
	objects := &countedGets{Store: &memory.Objects{}}
	s := &Store{Objects: objects, Searches: new(SearchCache)}
	other := &Store{Objects: objects.Store}
	etags := map[string]string{}
	save := func(stack string, imports ...Import) (err error) {
		rec := &Record{StackName: stack, Region: region, Resources: map[string]*Resource{}, Outputs: map[string]any{}, Imports: imports}
		etags[stack], err = other.Save(t.Context(), rec, etags[stack])
		return err
	}
	read := Import{SourceStack: "Base", SourceRegion: region, ExportName: "out"}
	for _, step := range []struct {
		name                    string
		change                  func() error
		gets, importers, unread int
	}{
		{"a stack is new", func() error { return save("A", read) }, 1, 1, 0},
		{"another is new", func() error { return save("B") }, 1, 1, 0},
		{"nothing changes", func() error { return nil }, 0, 1, 0},
		{"an import is added", func() error { return save("B", read) }, 1, 2, 0},
		{"a stack is deleted", func() error { return objects.Delete(t.Context(), s.StateKey("A", region), objectstore.Condition{}) }, 0, 1, 0},
		{"a state is damaged", func() error {
			_, err := objects.Put(t.Context(), s.StateKey("B", region), []byte("{"), objectstore.Condition{})
			return err
		}, 1, 0, 1},
	} {
		if err := step.change(); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		objects.gets.Store(0)
		found, unread, err := s.FindImportersIn(t.Context(), Scope{}, "Base", region, nil)
		if gets := int(objects.gets.Load()); err != nil || gets != step.gets || len(found) != step.importers || len(unread) != step.unread {
			t.Errorf("%s: %d reads, importers %v, unread %v, %v; want %d, %d and %d", step.name, gets, found, unread, err, step.gets, step.importers, step.unread)
		}
	}
}
