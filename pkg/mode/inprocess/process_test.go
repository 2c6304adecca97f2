package inprocess

import (
	"io/fs"
	"os"
	"testing"
)

func TestALockFileIsDeletedWhereOpenFilesCannotBe(t *testing.T) {
	p, err := OpenProcess(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	asOnWindows := func(path string) error {
		if p.lock.Locked() {
			return fs.ErrPermission
		}
		return os.Remove(path)
	}
	if err := removeAndUnlock(p.lock, asOnWindows); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(p.dir); err != nil || len(left) > 0 {
		t.Errorf("the directory has %v, want nothing: %v", left, err)
	}
}
