// Package manual checks that every page and heading that the source or the manual cites exists.
package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

var (
	// cited matches a reference to a manual page in a comment, help text or message. Such a reference is a path from the repository root. The
	// pattern skips URLs, because they point to other projects.
	cited = regexp.MustCompile(`(?m)(?:^|[^/\w])docs/((?:[a-z-]+/)?[a-z-]+\.md)(#[a-z0-9-]+)?`)
	// citedByTitle matches a reference that quotes a heading before the page. In a Go string, the quotation marks are escaped.
	citedByTitle = regexp.MustCompile(`"([^"\\]+)\\?" in (docs/[a-z/-]+\.md)`)
	// linked matches a Markdown link. Its target is relative to the page, which may be under docs/ or next to the code.
	linked = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	// notAnchor are the characters that GitHub leaves out of a heading's anchor.
	notAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	fences    = regexp.MustCompile("(?ms)^```.*?^```")
)

func TestEveryPageThatTheSourceCitesExists(t *testing.T) {
	seen := 0
	for _, path := range files(t) {
		text := read(t, path)
		for line := range strings.Lines(text) {
			if !strings.Contains(line, "docs/") { // This is much faster than the pattern.
				continue
			}
			for _, m := range cited.FindAllStringSubmatch(line, -1) {
				seen++
				check(t, path, filepath.Join(root, "docs", m[1]), strings.TrimPrefix(m[2], "#"))
			}
			for _, m := range citedByTitle.FindAllStringSubmatch(line, -1) {
				check(t, path, filepath.Join(root, m[2]), anchorOf(m[1]))
			}
		}
	}
	if seen < 20 {
		t.Errorf("only %d citations were found: the search misses some", seen)
	}
}

func TestEveryLinkOfTheManualResolves(t *testing.T) {
	pages := 0
	for _, page := range files(t) {
		if filepath.Ext(page) != ".md" {
			continue
		}
		pages++
		for _, m := range linked.FindAllStringSubmatch(fences.ReplaceAllString(read(t, page), ""), -1) {
			file, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(m[1], "://") {
				continue
			}
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			check(t, page, target, anchor)
		}
	}
	if pages < 10 {
		t.Errorf("only %d pages were found: the search misses some", pages)
	}
}

func TestTheArchitecturePageListsExactlyTheSubjects(t *testing.T) {
	text := read(t, filepath.Join(root, "docs", "maintainers", "architecture.md"))
	var listed []string
	for _, m := range regexp.MustCompile(`(?m)^  (\w+)/ `).FindAllStringSubmatch(text, -1) {
		listed = append(listed, m[1])
	}
	slices.Sort(listed)

	entries, err := os.ReadDir(filepath.Join(root, "pkg"))
	if err != nil {
		t.Fatal(err)
	}
	var subjects []string
	for _, entry := range entries {
		// A used clone may keep a folder of an earlier tree, which has only ignored files.
		if code, _ := filepath.Glob(filepath.Join(root, "pkg", entry.Name(), "*", "*.go")); len(code) > 0 {
			subjects = append(subjects, entry.Name())
		}
	}

	if !slices.Equal(listed, subjects) {
		t.Errorf("the tree has the subjects %q, want %q", listed, subjects)
	}
	for _, subject := range subjects {
		if _, err := os.Stat(filepath.Join(root, "pkg", subject, "README.md")); err != nil {
			t.Errorf("the subject %s does not say where to begin reading: %v", subject, err)
		}
	}
}

func TestTheArchitecturePageNamesOnlyExistingPaths(t *testing.T) {
	text := read(t, filepath.Join(root, "docs", "maintainers", "architecture.md"))
	for _, m := range regexp.MustCompile("`((?:cli|pkg|internal|infra|functions|statemachine)/[^`{]*)`").FindAllStringSubmatch(text, -1) {
		if _, err := os.Stat(filepath.Join(root, m[1])); err != nil {
			t.Errorf("the map names `%s`, which is not there", m[1])
		}
	}
}

// check reports an error if a cited file or heading does not exist.
func check(t *testing.T, from, target, anchor string) {
	t.Helper()
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s cites %s, which is not there", from, target)
		return
	}
	if anchor != "" && !anchors(read(t, target))[anchor] {
		t.Errorf("%s cites %s#%s, which has no such heading", from, target, anchor)
	}
}

// anchors returns the URL fragments that GitHub generates for a page's headings, such as "getting-started" for "Getting started".
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	for line := range strings.Lines(fences.ReplaceAllString(text, "")) {
		if title, ok := strings.CutPrefix(strings.TrimLeft(line, "#"), " "); ok && strings.HasPrefix(line, "#") {
			found[anchorOf(title)] = true
		}
	}
	return found
}

func anchorOf(title string) string {
	title = notAnchor.ReplaceAllString(strings.ToLower(strings.TrimSpace(title)), "")
	return strings.ReplaceAll(title, " ", "-")
}

// files returns the source files of the repository that may cite a page.
func files(t *testing.T) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if entry.IsDir() {
			if path != root && (strings.HasPrefix(name, ".") && name != ".ci" || name == "node_modules" || name == "testdata" || name == "cdk.out" || name == "dist" || name == "bin") {
				return fs.SkipDir
			}
			return nil
		}
		switch filepath.Ext(name) {
		case ".go", ".sh", ".py", ".md", ".yml", ".yaml", ".toml", "":
			found = append(found, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
