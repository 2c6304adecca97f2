package bundlecache

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// isDirectory is what stateOf returns for a directory.
const isDirectory = "directory"

// probe is a question about the disk.
type probe struct {
	kind kind
	path string
	// stem is set for namesakes.
	stem string
}

type kind int

const (
	// content asks for the state of a file.
	content kind = iota
	// names asks for the names in a directory. It leaves out hidden files, such as an editor's.
	names
	// namesakes asks for the entries of a directory that have one stem, and where they lead if they are links.
	namesakes
)

// stemOf returns what the names have in common that one import may mean, such as "db", "db.js" and "DB.ts".
func stemOf(name string) string {
	visible := strings.TrimLeft(name, ".")
	stem, _, _ := strings.Cut(visible, ".")
	return name[:len(name)-len(visible)] + strings.ToLower(stem)
}

// disk responds to the probes of one call, and reads each directory once.
type disk map[string]listing

type listing struct {
	names   string
	byStem  map[string][]fs.DirEntry
	changed time.Time
}

// observe returns the response to a probe, and the change time of its file or directory.
func (d disk) observe(p probe) (state string, changed time.Time) {
	if p.kind == content {
		return stateOf(p.path)
	}
	l := d.list(p.path)
	if p.kind == names {
		return l.names, l.changed
	}

	for _, entry := range l.byStem[p.stem] {
		var target string
		if entry.Type()&fs.ModeSymlink != 0 {
			target, _ = filepath.EvalSymlinks(filepath.Join(p.path, entry.Name())) // A broken link leads nowhere.
		}
		state += entry.Name() + "/" + entry.Type().String() + target + "\x00"
	}
	return state, l.changed
}

func (d disk) list(dir string) listing {
	l, listed := d[dir]
	if listed {
		return l
	}

	entries, _ := os.ReadDir(dir) // esbuild finds nothing either in a directory that it can't read.
	l.byStem = map[string][]fs.DirEntry{}
	sum := sha256.New()
	for _, entry := range entries {
		stem := stemOf(entry.Name())
		l.byStem[stem] = append(l.byStem[stem], entry)
		if !strings.HasPrefix(stem, ".") {
			sum.Write([]byte(entry.Name() + "/"))
		}
	}

	l.names = string(sum.Sum(nil))
	_, l.changed = stateOf(dir)
	d[dir] = l
	return l
}
