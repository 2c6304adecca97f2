package main

import (
	"bytes"
	"strings"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"
)

// itemIndent is the indentation that Python-Markdown requires of the blocks in a list item. GitHub requires the width of the item's marker.
const itemIndent = 4

// toPythonMarkdown rewrites a page so that Python-Markdown, which Zensical uses, finds the same blocks in it as GitHub does.
// It removes the comments, which are directives for the tests of the guides.
func toPythonMarkdown(page []byte) []byte {
	lines := strings.Split(string(page), "\n")
	blankBefore := map[int]bool{}
	removed := map[int]bool{}

	for _, node := range descendants[ast.Node](parse(page)) {
		if node.Type() != ast.TypeBlock || node.Pos() < 0 { // The parser adds the cells that a row lacks, without a position.
			continue
		}
		first, end := linesOf(node, page)

		switch block := node.(type) {
		case *ast.ListItem:
			for i := first + 1; i < end; i++ {
				lines[i] = indent(lines[i], itemIndent-block.Offset)
			}
		case *ast.HTMLBlock:
			for i := first; i < end; i++ {
				removed[i] = block.HTMLBlockType == ast.HTMLBlockType2 && lines[i] != ""
			}
		case *ast.Heading:
			if strings.HasSuffix(plainText(block, page), "#") { // Python-Markdown would remove the last character of "F#".
				lines[first] = strings.TrimSuffix(lines[first], "#") + `\#`
			}
		case *extast.TableCell:
			lines[first] = unescapePipes(lines[first], block, page)
		}

		if needsBlankLine(node) {
			blankBefore[first] = true
		}
	}

	var converted bytes.Buffer
	for i, line := range lines {
		if blankBefore[i] && lines[i-1] != "" {
			converted.WriteString("\n")
		}
		if !removed[i] {
			converted.WriteString(line + "\n")
		}
	}
	return bytes.TrimSuffix(converted.Bytes(), []byte("\n"))
}

func indent(line string, spaces int) string {
	if line == "" || spaces <= 0 {
		return line
	}
	return strings.Repeat(" ", spaces) + line
}

// needsBlankLine reports whether Python-Markdown would take a block for a part of the previous one, unless a blank line separates them.
func needsBlankLine(block ast.Node) bool {
	previous := block.PreviousSibling()
	if previous == nil {
		return false
	}

	switch block.Kind() {
	case extast.KindTableRow, extast.KindTableCell:
		return false
	case ast.KindListItem:
		return previous.ChildCount() > 1
	default:
		return true
	}
}

// unescapePipes removes the backslash before each pipe in the code spans of a cell. GitHub requires it, and Python-Markdown would show it.
func unescapePipes(line string, cell *extast.TableCell, page []byte) string {
	for _, span := range descendants[*ast.CodeSpan](cell) {
		code := "`" + plainText(span, page) + "`"
		line = strings.Replace(line, strings.ReplaceAll(code, "|", `\|`), code, 1)
	}
	return line
}
