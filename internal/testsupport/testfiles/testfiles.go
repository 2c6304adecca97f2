// Package testfiles writes the files of a test, such as an app or a cloud assembly.
package testfiles

import (
	"os"
	"path/filepath"
	"testing"
)

// Write writes a file below dir, and creates the directories that it needs. The name may contain slashes.
func Write(t testing.TB, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Dir returns a new temporary directory that contains the files. The keys of the map are their names.
func Dir(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		Write(t, dir, name, text)
	}
	return dir
}
