package main

import (
	"bytes"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// parse reads a page as GitHub does.
func parse(page []byte) ast.Node {
	return goldmark.New(goldmark.WithExtensions(extension.Table)).Parser().Parse(text.NewReader(page))
}

// descendants returns the nodes of type T below a node, in the order of the page.
func descendants[T ast.Node](node ast.Node) []T {
	var found []T
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		if match, ok := child.(T); ok {
			found = append(found, match)
		}
		found = append(found, descendants[T](child)...)
	}
	return found
}

// plainText returns the text of a node without its markup.
func plainText(node ast.Node, page []byte) string {
	var plain strings.Builder
	for _, part := range descendants[*ast.Text](node) {
		plain.Write(part.Value(page))
	}
	return plain.String()
}

// lineAt returns the index of the line that has the byte at an offset.
func lineAt(page []byte, offset int) int { return bytes.Count(page[:offset], []byte("\n")) }

// linesOf returns the index of a block's first line, and that of the line on which the next block starts.
func linesOf(block ast.Node, page []byte) (first, end int) {
	first = lineAt(page, block.Pos())
	for outer := block; outer != nil; outer = outer.Parent() {
		if next := outer.NextSibling(); next != nil && next.Pos() >= 0 {
			return first, lineAt(page, next.Pos())
		}
	}
	return first, lineAt(page, len(page)) + 1
}
