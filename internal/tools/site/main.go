// Command site prepares the manual for Zensical, which builds the site in `make docs`. The pages under docs/ are written for GitHub, so
// this program copies them, rewrites what Zensical would read differently, and adds the navigation to the configuration.
//
// It fails on a broken link that leaves docs/, and on a page that the index lacks. Zensical checks the links between the pages.
package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

const (
	manualDir = "docs"
	indexPage = "README.md"
)

//go:embed mkdocs.yml
var configuration string

//go:embed site.css
var styles []byte

func main() {
	out := flag.String("out", ".cache/docs", "the directory for the copy of the manual and for mkdocs.yml")
	source := flag.String("source", "https://github.com/slipway-cdk/slipway/blob/main", "the URL of the repository's files")
	flag.Parse()

	if err := prepare(repository{files: os.DirFS("."), url: *source}, *out); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// prepare writes the copy of the manual and the configuration into the directory out.
func prepare(repo repository, out string) error {
	files, err := convertManual(repo)
	if err != nil {
		return err
	}

	entries, err := navigation(files)
	if err != nil {
		return err
	}
	nav, err := json.Marshal(entries) // JSON is valid YAML.
	if err != nil {
		return err
	}

	files["site.css"] = styles
	if err := os.RemoveAll(filepath.Join(out, manualDir)); err != nil {
		return err
	}
	for name, content := range files {
		if err := writeFile(filepath.Join(out, manualDir, name), content); err != nil {
			return err
		}
	}
	return writeFile(filepath.Join(out, "mkdocs.yml"), fmt.Appendf(nil, "%snav: %s\n", configuration, nav))
}

// convertManual returns the converted pages and the pictures, by their paths below docs/. Its error lists the broken links of all pages.
func convertManual(repo repository) (map[string][]byte, error) {
	files := map[string][]byte{}
	var broken []error
	err := fs.WalkDir(repo.files, manualDir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(repo.files, name)
		if err != nil {
			return err
		}

		if isPage(name) {
			content, err = repo.rewriteLinks(name, content)
			broken = append(broken, err)
			content = toPythonMarkdown(content)
		}
		if isPage(name) && !isSearched(name) {
			content = append([]byte(unsearched), content...)
		}
		files[strings.TrimPrefix(name, manualDir+"/")] = content
		return nil
	})
	return files, errors.Join(append(broken, err)...)
}

func isPage(name string) bool { return path.Ext(name) == ".md" }

// unsearched is the front matter that keeps a page out of the site's search.
const unsearched = "---\nsearch:\n  exclude: true\n---\n\n"

// isSearched reports whether the search finds a page. The pages for maintainers and on older releases have many of the words that users
// search for, and would come before the guides.
func isSearched(name string) bool {
	return !strings.HasPrefix(name, manualDir+"/maintainers/") && name != manualDir+"/reference/older-upgrades.md"
}

func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o644)
}
