package watchloop

import (
	"context"
	"os"
	"path/filepath"
	"strings"
)

// WithoutBytecode is a Files that deletes the bytecode of each Python file that it reports. Python compares bytecode with its source only
// by size and whole seconds, so it would miss the second of two saves in one second.
type WithoutBytecode struct {
	Files
	// Root is the directory to which the reported paths are relative.
	Root string
}

// Saves implements Files.
func (f WithoutBytecode) Saves(ctx context.Context, unchanged bool) ([]string, error) {
	paths, err := f.Files.Saves(ctx, unchanged)
	f.deleteBytecode(paths)
	return paths, err
}

// Pending implements Files.
func (f WithoutBytecode) Pending(ctx context.Context) ([]string, error) {
	paths, err := f.Files.Pending(ctx)
	f.deleteBytecode(paths)
	f.deleteBytecode(f.Rewritten()) // Python may have compiled another content in between.
	return paths, err
}

// deleteBytecode ignores errors, because most directories have no cache, and Python can't have written one that is read-only.
func (f WithoutBytecode) deleteBytecode(paths []string) {
	for _, path := range paths {
		module, isPython := strings.CutSuffix(filepath.Base(path), ".py")
		if !isPython {
			continue
		}

		cache := filepath.Join(f.Root, filepath.Dir(path), "__pycache__")
		entries, _ := os.ReadDir(cache)
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), module+".") && strings.HasSuffix(entry.Name(), ".pyc") {
				_ = os.Remove(filepath.Join(cache, entry.Name()))
			}
		}
	}
}
