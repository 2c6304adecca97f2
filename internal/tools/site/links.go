package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
)

// repository has the manual, and the other files to which it links.
type repository struct {
	files fs.FS
	// url is the address at which GitHub shows the files.
	url string
}

// rewriteLinks replaces each link of a page that leaves docs/ with the URL of its file. Its error lists the broken ones.
func (r repository) rewriteLinks(name string, page []byte) ([]byte, error) {
	var rewritten []byte
	var broken []error
	copied := 0

	for _, link := range descendants[*ast.Link](parse(page)) {
		target, err := r.outsideURL(name, string(link.Destination))
		if err != nil {
			broken = append(broken, fmt.Errorf("%s:%d: the link to %s is broken: %w", name, lineAt(page, link.Pos())+1, link.Destination, err))
		}
		if target == "" {
			continue
		}

		written := "](" + string(link.Destination)
		distance := bytes.Index(page[link.Pos():], []byte(written))
		if link.Reference != nil || distance < 0 {
			broken = append(broken, fmt.Errorf("%s:%d: write this link as [TEXT%s)", name, lineAt(page, link.Pos())+1, written))
			continue
		}
		start := link.Pos() + distance
		rewritten = append(rewritten, page[copied:start]...)
		rewritten = append(rewritten, "]("+target...)
		copied = start + len(written)
	}
	return append(rewritten, page[copied:]...), errors.Join(broken...)
}

// outsideURL returns the URL for a page's link to a directory or to a file outside docs/, and "" for any other link.
func (r repository) outsideURL(page, destination string) (string, error) {
	link, err := url.Parse(destination)
	if err != nil || link.IsAbs() || link.Path == "" {
		return "", err
	}

	file := path.Join(path.Dir(page), link.Path)
	info, err := fs.Stat(r.files, file)
	if err != nil {
		return "", fmt.Errorf("%s does not exist", file)
	}
	if strings.HasPrefix(file, manualDir+"/") && !info.IsDir() {
		return "", nil
	}

	if link.Fragment == "" {
		return r.url + "/" + file, nil
	}
	if isPage(file) {
		content, err := fs.ReadFile(r.files, file)
		if err != nil {
			return "", err
		}
		if !slices.Contains(anchors(content), link.Fragment) {
			return "", fmt.Errorf("%s has no such heading", file)
		}
	}
	return r.url + "/" + file + "#" + link.Fragment, nil
}

// punctuation matches the characters that GitHub leaves out of a heading's anchor.
var punctuation = regexp.MustCompile(`[^\p{L}\p{N} _-]`)

// anchors returns the anchors that GitHub gives to the headings of a page.
func anchors(page []byte) []string {
	var found []string
	for _, heading := range descendants[*ast.Heading](parse(page)) {
		title := punctuation.ReplaceAllString(strings.ToLower(plainText(heading, page)), "")
		found = append(found, strings.ReplaceAll(title, " ", "-"))
	}
	return found
}
