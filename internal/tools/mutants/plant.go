package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

const faultPackage = "github.com/slipway-cdk/slipway/internal/tools/mutants/fault"

// operatorMutations maps an operator to its faulty replacements. For a comparison, the first replacement negates it and the second shifts its
// boundary.
var operatorMutations = map[token.Token][]token.Token{
	token.EQL: {token.NEQ}, token.NEQ: {token.EQL},
	token.LSS: {token.GEQ, token.LEQ}, token.LEQ: {token.GTR, token.LSS}, token.GTR: {token.LEQ, token.GEQ}, token.GEQ: {token.LSS, token.GTR},
	token.ADD: {token.SUB}, token.SUB: {token.ADD}, token.MUL: {token.QUO}, token.QUO: {token.MUL}, token.REM: {token.MUL},
	token.INC: {token.DEC}, token.DEC: {token.INC},
}

// mutant is the program with one operator replaced.
type mutant struct {
	at       token.Position
	from, to token.Token
	// key identifies the mutant across runs of this tool. It stays the same until the enclosing declaration is edited.
	key string
	// lot is a hash of the mutant's source line. It serves as a repeatable random number that decides whether the mutant is sampled.
	lot uint64
	// number identifies the switch that turns the mutant on at run time. It is 0 for a mutant in a constant, which can't be switched and
	// needs a build of its own.
	number  int
	verdict verdict
	// decl is the enclosing declaration.
	decl ast.Decl
	// test is the name of the test that failed or did not finish.
	test string
}

// planter finds the mutants in files, and rewrites the files so that each mutant can be enabled at run time.
type planter struct {
	mutants []*mutant

	files  *token.FileSet
	info   *types.Info
	source []byte
	decl   ast.Decl
	edits  []edit
}

// edit is a text replacement in a source file.
type edit struct {
	// at is the byte offset of the edit, and drop is the number of bytes to remove there.
	at, drop int
	text     string
}

// plant returns a file's source, rewritten so that its operators can be switched to wrong ones at run time. Line numbers do not change.
func (p *planter) plant(files *token.FileSet, info *types.Info, file *ast.File, source []byte) []byte {
	p.files = files
	p.info = info
	p.source = source
	p.edits = nil
	for _, p.decl = range file.Decls {
		ast.PreorderStack(p.decl, nil, func(n ast.Node, around []ast.Node) bool {
			p.visit(n, around)
			return true
		})
	}
	if len(p.edits) > 0 {
		p.put(file.Name.End(), 0, "; import fault_ %q", faultPackage)
	}
	slices.SortStableFunc(p.edits, func(a, b edit) int { return cmp.Or(a.at-b.at, a.drop-b.drop) })
	var out []byte
	done := 0
	for _, e := range p.edits {
		out = append(append(out, source[done:e.at]...), e.text...)
		done = e.at + e.drop
	}
	return append(out, source[done:]...)
}

func (p *planter) visit(node ast.Node, around []ast.Node) {
	switch x := node.(type) {
	case *ast.IncDecStmt:
		n := p.add(x.TokPos, x.Tok, true)
		op := x.Tok.String()[:1]
		p.put(x.TokPos, 2, " = fault_.Compute(%d, %s, %q, %q, 1)", n, p.text(x.X), op, operatorMutations[x.Tok][0].String()[:1])
	case *ast.UnaryExpr:
		if x.Op != token.SUB {
			return
		}
		if n := p.add(x.OpPos, x.Op, p.switchable(x, around)); n > 0 {
			p.put(x.OpPos, 1, `fault_.Compute(%d, 0, "-", "+", `, n)
			p.put(x.End(), 0, ")")
		}
	case *ast.BinaryExpr:
		if operatorMutations[x.Op] != nil {
			p.binary(x, around)
		}
	}
}

func (p *planter) binary(x *ast.BinaryExpr, around []ast.Node) {
	if t, ok := p.info.TypeOf(x).Underlying().(*types.Basic); ok && t.Info()&types.IsString != 0 {
		p.add(x.OpPos, x.Op, false)
		p.mutants[len(p.mutants)-1].verdict = unbuilt // replacing + with - does not compile for strings
		return
	}
	n := p.add(x.OpPos, x.Op, p.switchable(x, around))
	width := len(x.Op.String())
	switch {
	case n == 0:
		return
	case x.Op == token.EQL || x.Op == token.NEQ:
		p.put(x.Pos(), 0, "(fault_.On(%d) != (", n)
		p.put(x.End(), 0, ")")
	case len(operatorMutations[x.Op]) == 2:
		p.put(x.Pos(), 0, "fault_.Compare(%d, ", n)
		p.put(x.OpPos, width, ", %q, ", x.Op)
	default:
		p.put(x.Pos(), 0, "fault_.Compute(%d, ", n)
		p.put(x.OpPos, width, ", %q, %q, ", x.Op, operatorMutations[x.Op][0])
	}
	p.put(x.End(), 0, ")")
}

// switchable reports whether an expression can be replaced by a function call. The surrounding code must not require a constant, and the
// expression's type must stay the same.
func (p *planter) switchable(x ast.Expr, around []ast.Node) bool {
	of := p.info.Types[x]
	if of.Value == nil {
		return true
	}
	constant := slices.ContainsFunc(around, func(n ast.Node) bool {
		d, _ := n.(*ast.GenDecl)
		_, length := n.(*ast.ArrayType)
		return length || d != nil && d.Tok == token.CONST
	})
	return !constant && (of.Type == types.Typ[types.Int] || of.Type.String() == "time.Duration" && strings.Contains(p.text(x), "time."))
}

// add records one mutant for each wrong operator that can replace op. If switched is true, each mutant gets a number by which it can be
// enabled at run time, and add returns the first number. Otherwise add returns 0.
func (p *planter) add(at token.Pos, op token.Token, switched bool) (first int) {
	for _, to := range operatorMutations[op] {
		m := &mutant{at: p.files.Position(at), from: op, to: to, decl: p.decl}
		m.key = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, m.at.Filename, p.text(p.decl), at-p.decl.Pos(), to)))
		m.lot = sampleHash(m, p.decl, p.source)
		p.mutants = append(p.mutants, m)
		if switched {
			m.number = len(p.mutants)
		}
		first = cmp.Or(first, m.number)
	}
	return first
}

func (p *planter) put(at token.Pos, drop int, format string, args ...any) {
	p.edits = append(p.edits, edit{p.files.Position(at).Offset, drop, fmt.Sprintf(format, args...)})
}

func (p *planter) text(n ast.Node) string {
	return string(p.source[p.files.Position(n.Pos()).Offset:p.files.Position(n.End()).Offset])
}
