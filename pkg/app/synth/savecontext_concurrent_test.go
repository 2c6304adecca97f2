package synth

import (
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sync/errgroup"
)

func TestConcurrentCommandsKeepEachOthersLookups(t *testing.T) {
	path := filepath.Join(t.TempDir(), contextFile)
	var saves errgroup.Group
	for i := range 20 {
		saves.Go(func() error { return saveContext(path, map[string]any{strconv.Itoa(i): i}) })
	}
	if err := saves.Wait(); err != nil {
		t.Fatal(err)
	}
	var values map[string]any
	if _, err := readOptional(path, &values); err != nil || len(values) != 20 {
		t.Errorf("the file has %v, %v, want 20 entries", values, err)
	}
}
