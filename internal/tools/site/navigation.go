package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"
)

// entry is an item of Zensical's navigation. It maps one title to a page, a URL or a list of entries.
type entry map[string]any

// navigation derives the site's navigation from the tables of the index. Each table is a section under the heading that precedes it.
// A row whose first cell has no link is a subsection with that title.
//
// It fails if the tables lack one of the pages, because a reader could not navigate to that page.
func navigation(files map[string][]byte) ([]entry, error) {
	index := indexReader{page: files[indexPage], listed: map[string]bool{indexPage: true}}
	entries := []entry{{"Contents": indexPage}}
	var heading string
	for _, node := range descendants[ast.Node](parse(index.page)) {
		switch node.(type) {
		case *ast.Heading:
			heading = plainText(node, index.page)
		case *extast.Table:
			entries = append(entries, entry{heading: index.rows(node)})
		}
	}

	var missing []error
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if isPage(name) && !index.listed[name] {
			missing = append(missing, fmt.Errorf("%[1]s/%[2]s is not in the site's navigation: link to it in a table of %[1]s/%[3]s", manualDir, name, indexPage))
		}
	}
	return entries, errors.Join(missing...)
}

// indexReader reads the entries of the index, and lists each page only once.
type indexReader struct {
	page   []byte
	listed map[string]bool
}

func (r indexReader) rows(table ast.Node) []entry {
	var entries []entry
	for _, row := range descendants[*extast.TableRow](table) {
		if pages := r.links(row.FirstChild()); len(pages) > 0 {
			entries = append(entries, pages...)
		} else if pages := r.links(row); len(pages) > 0 {
			entries = append(entries, entry{plainText(row.FirstChild(), r.page): pages})
		}
	}
	return entries
}

// links returns an entry for each link below a node, except for links to a heading.
func (r indexReader) links(node ast.Node) []entry {
	var entries []entry
	for _, link := range descendants[*ast.Link](node) {
		target := string(link.Destination)
		if r.listed[target] || strings.Contains(target, "#") {
			continue
		}
		r.listed[target] = true
		entries = append(entries, entry{plainText(link, r.page): target})
	}
	return entries
}
