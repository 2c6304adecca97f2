package outdir

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

const writerFile = "synth.lock"

var (
	// own has the lock files that this process has created. In a container, the file of an earlier process often has the same PID.
	own     sync.Map
	readers atomic.Int64
)

// holder is a live process with its lock file.
type holder struct {
	pid  int
	file string
}

func readerFile(dir string, pid int) string {
	return filepath.Join(dir, fmt.Sprintf("read.%d.%d.lock", pid, readers.Add(1)))
}

func create(file string, pid int) error {
	own.Store(file, true)
	return os.WriteFile(file, []byte(strconv.Itoa(pid)), 0o666)
}

// remove ignores errors, because a file that stays counts only until this process ends.
func remove(file string) {
	own.Delete(file)
	_ = os.Remove(file)
}

func anyHolder(dir string) *holder { return cmp.Or(writer(dir), reader(dir)) }

func writer(dir string) *holder {
	file := filepath.Join(dir, writerFile)
	body, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	return holderOf(file, strings.TrimSpace(string(body)))
}

func reader(dir string) *holder {
	entries, _ := os.ReadDir(dir) // A missing directory has no readers.
	for _, e := range entries {
		parts := strings.Split(e.Name(), ".")
		if len(parts) < 3 || parts[0] != "read" || parts[len(parts)-1] != "lock" {
			continue
		}
		if h := holderOf(filepath.Join(dir, e.Name()), parts[1]); h != nil {
			return h
		}
	}
	return nil
}

// holderOf returns nil, and removes the file, if its process has ended.
func holderOf(file, process string) *holder {
	pid, _ := strconv.Atoi(process)
	_, ours := own.Load(file)
	if pid > 0 && (pid != os.Getpid() || ours) && exists(pid) {
		return &holder{pid: pid, file: file}
	}
	remove(file)
	return nil
}
