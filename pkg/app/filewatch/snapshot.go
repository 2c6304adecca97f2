package filewatch

import (
	"crypto/sha256"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// timeResolution is the coarsest resolution of a file's modification time. A file that is younger can change again and keep its time, so
// the next snapshot reads it again.
const timeResolution = 2 * time.Second

type digest = [sha256.Size]byte

// entry is the state of a file, a directory or a link to a directory.
type entry struct {
	info fs.FileInfo
	// content is the digest of a file's bytes, of a directory's names, or of a link's target.
	content digest
	// settled is true if the next write is certain to change info.
	settled bool
}

// sameWrite reports whether two states of a file come from the same write.
func sameWrite(a, b fs.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// snapshot is the state of the selected files. The path of a file is the one by which it is selected, and its resolved path has no links.
type snapshot struct {
	// files and dirs have the entries by path. A link to a directory is in both, and the directories above Root are in neither.
	files, dirs map[string]entry
	// watched has the resolved paths of the directories to watch, each with the paths that lead to it.
	watched map[string][]string
	// targets has the resolved paths that links point to, whether or not they exist.
	targets map[string]bool
}

// compare returns the paths of the files that differ from an earlier snapshot, and of those that have been written but are the same. The
// latter include each directory in which a file may have come and gone.
func (s *snapshot) compare(before *snapshot) (changed, rewritten []string) {
	for path, now := range s.files {
		switch was, existed := before.files[path]; {
		case !existed || was.content != now.content:
			changed = append(changed, path)
		case !sameWrite(was.info, now.info):
			rewritten = append(rewritten, path)
		}
	}
	for path := range before.files {
		if _, exists := s.files[path]; !exists {
			changed = append(changed, path)
		}
	}
	for path, now := range s.dirs {
		if was, existed := before.dirs[path]; !existed || (was.content == now.content && !sameWrite(was.info, now.info)) {
			rewritten = append(rewritten, path)
		}
	}
	for path := range before.dirs {
		if _, exists := s.dirs[path]; !exists {
			rewritten = append(rewritten, path)
		}
	}
	return changed, rewritten
}

// walker takes a snapshot. It skips whatever it can't read.
type walker struct {
	selected Files
	// resolvedRoot is Root without links.
	resolvedRoot string
	// before has the digests that need not be computed again, except for the resolved paths in written.
	before  *snapshot
	written map[string]bool
	now     *snapshot
	// onlyLists is true if the files get no digests.
	onlyLists bool
	// open has the resolved paths of the directories that are being read, and linked has those that a link has led to. The first ends a cycle,
	// and the second keeps packages that link to each other from multiplying.
	open, linked map[string]bool
}

func takeSnapshot(selected Files, before *snapshot, written map[string]bool) *snapshot {
	return (&walker{selected: selected, before: before, written: written}).walk()
}

func (w *walker) walk() *snapshot {
	selected := w.selected
	w.open = map[string]bool{}
	w.linked = map[string]bool{}
	w.now = &snapshot{files: map[string]entry{}, dirs: map[string]entry{}, watched: map[string][]string{}, targets: map[string]bool{}}

	var err error
	if w.resolvedRoot, err = filepath.EvalSymlinks(selected.Root); err != nil {
		w.await(selected.Root)
		return w.now
	}
	if top, err := filepath.EvalSymlinks(selected.top()); err == nil {
		w.directory(selected.top(), top, false)
	}
	if _, reached := w.now.dirs[selected.Root]; !reached { // A directory above it can't be read.
		w.directory(selected.Root, w.resolvedRoot, false)
	}
	return w.now
}

func (w *walker) directory(path, resolved string, behindLink bool) {
	if w.open[resolved] || (behindLink && w.linked[resolved]) {
		return
	}
	info, err := os.Stat(resolved)
	if err != nil {
		return
	}
	children, err := os.ReadDir(resolved)
	if err != nil {
		return
	}
	w.open[resolved] = true
	defer delete(w.open, resolved)
	w.linked[resolved] = w.linked[resolved] || behindLink
	w.now.watched[resolved] = append(w.now.watched[resolved], path)
	var names []byte
	for _, child := range children {
		names = append(append(names, child.Name()...), 0)
		childPath := filepath.Join(path, child.Name())
		childResolved := filepath.Join(resolved, child.Name())
		switch {
		case behindLink && w.isExcludedTarget(childResolved):
		case child.Type()&(fs.ModeSymlink|fs.ModeIrregular) != 0: // A junction on Windows is irregular.
			w.link(childPath, childResolved)
		case !child.IsDir():
			w.file(childPath, childResolved)
		case w.selected.mayHaveBelow(childPath):
			w.directory(childPath, childResolved, behindLink)
		}
	}
	if _, containsRoot := relative(path, w.selected.Root); !containsRoot || path == w.selected.Root {
		w.now.dirs[path] = entry{info: info, content: sha256.Sum256(names)}
	}
}

// link follows the link whose own resolved path is at.
func (w *walker) link(path, at string) {
	if !w.selected.mayHaveBelow(path) {
		return
	}
	target, err := filepath.EvalSymlinks(at)
	if err != nil {
		if target, err = os.Readlink(at); err == nil {
			if !filepath.IsAbs(target) {
				target = filepath.Join(filepath.Dir(at), target)
			}
			w.await(target)
		}
		return
	}
	info, err := os.Stat(target)
	switch {
	case err != nil || w.isExcludedTarget(target):
	case !info.IsDir():
		if w.selected.Has(path) {
			w.await(target)
			w.file(path, target)
		}
	default:
		if own, err := os.Lstat(at); err == nil && w.selected.Has(path) {
			w.now.files[path] = entry{info: own, content: sha256.Sum256([]byte(target))}
		}
		w.directory(path, target, true)
	}
}

// isExcludedTarget reports whether a link leads to an excluded part of Root, such as the app's output.
func (w *walker) isExcludedTarget(resolved string) bool {
	rel, inside := relative(w.resolvedRoot, resolved)
	return inside && w.selected.excludes(filepath.Join(w.selected.Root, rel))
}

// await watches one path, which need not exist, through its directory.
func (w *walker) await(path string) {
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return
	}
	w.now.targets[filepath.Join(dir, filepath.Base(path))] = true
	if _, watched := w.now.watched[dir]; !watched {
		w.now.watched[dir] = nil
	}
}

func (w *walker) file(path, resolved string) {
	if !w.selected.Has(path) {
		return
	}
	info, err := os.Stat(resolved)
	if err != nil || !info.Mode().IsRegular() { // Opening a pipe would block.
		return
	}
	if w.onlyLists {
		w.now.files[path] = entry{info: info}
		return
	}
	if was := w.before.files[path]; was.settled && sameWrite(was.info, info) && !w.written[resolved] {
		w.now.files[path] = was
		return
	}
	settled := time.Since(info.ModTime()) > timeResolution
	if content, err := digestOf(resolved); err == nil {
		w.now.files[path] = entry{info: info, content: content, settled: settled}
	}
}

func digestOf(path string) (digest, error) {
	file, err := os.Open(path)
	if err != nil {
		return digest{}, err
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return digest{}, err
	}
	return digest(sum.Sum(nil)), nil
}

// concerns reports whether an event for a resolved path may have changed a selected file.
func (s *snapshot) concerns(selected Files, resolved string) bool {
	if _, watched := s.watched[resolved]; watched || s.targets[resolved] {
		return true
	}
	return slices.ContainsFunc(s.watched[filepath.Dir(resolved)], func(dir string) bool {
		path := filepath.Join(dir, filepath.Base(resolved))
		if selected.Has(path) {
			return true
		}
		if !selected.mayHaveBelow(path) {
			return false
		}
		info, err := os.Lstat(resolved)
		return err != nil || !info.Mode().IsRegular()
	})
}
