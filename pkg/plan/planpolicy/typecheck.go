package planpolicy

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// typeCheck finds three kinds of mistake in a policy: using a field that the input lacks, comparing a field with a value that it never
// has, and comparing values of different kinds. CEL evaluates most of these to false without an error, and the policy then allows the
// changes that it was written to block.
//
// The input's types are deliberately not declared to CEL's own checker. That checker does not support string enumerations, and it would
// reject correct policies that earlier releases accepted, such as c["action"] or a list of both changes and reasons. typeCheck instead
// infers the types through the expression. It reports nothing where it can't infer a type, and has no effect on the evaluation.
func typeCheck(tree *ast.AST) []mistake {
	c := &checker{tree: tree}
	if result := c.infer(tree.Expr(), typeOf(reflect.TypeFor[input](), "").fields); result != nil && result.kind != kindBool && result.kind != kindList {
		c.report(literal{id: tree.Expr().ID()}, "", "the result is %s, which is neither true, false nor a list", result.kind)
	}
	return c.mistakes
}

type checker struct {
	tree     *ast.AST
	mistakes []mistake
}

// scope maps the name of each variable in scope to its type.
type scope = map[string]*valueType

func (c *checker) report(at literal, correction, format string, args ...any) {
	if !slices.ContainsFunc(c.mistakes, func(m mistake) bool { return m.at == at }) {
		c.mistakes = append(c.mistakes, mistake{at: at, message: fmt.Sprintf(format, args...), correction: correction})
	}
}

// infer checks an expression and returns its type. A CEL optional is treated as the value that it wraps.
func (c *checker) infer(e ast.Expr, vars scope) *valueType {
	switch e.Kind() {
	case ast.IdentKind:
		return vars[e.AsIdent()]
	case ast.LiteralKind:
		if s, ok := e.AsLiteral().(types.String); ok {
			return &valueType{kind: kindString, literals: []literal{{text: string(s), id: e.ID()}}}
		}
	case ast.SelectKind:
		sel := e.AsSelect()
		t := c.field(c.infer(sel.Operand(), vars), literal{text: sel.FieldName(), id: e.ID()}, false)
		if !sel.IsTestOnly() {
			return t
		}
	case ast.ListKind:
		list := &valueType{kind: kindList, item: &valueType{kind: kindNothing}}
		for _, item := range e.AsList().Elements() {
			list.item = union(list.item, c.infer(item, vars))
		}
		return list
	case ast.MapKind:
		object := &valueType{kind: kindObject, item: &valueType{kind: kindNothing}}
		for _, entry := range e.AsMap().Entries() {
			object.item = union(object.item, c.infer(entry.AsMapEntry().Key(), vars))
			c.infer(entry.AsMapEntry().Value(), vars)
		}
		return object
	case ast.ComprehensionKind:
		return c.loop(e.AsComprehension(), vars)
	case ast.CallKind:
		return c.call(e, vars)
	default:
	}
	return c.declared(e)
}

// declared returns the type that CEL's own checker inferred for an expression.
func (c *checker) declared(e ast.Expr) *valueType {
	switch c.tree.GetType(e.ID()).Kind() {
	case types.BoolKind:
		return &valueType{kind: kindBool}
	case types.IntKind, types.UintKind, types.DoubleKind:
		return &valueType{kind: kindNumber}
	case types.StringKind:
		return &valueType{kind: kindString}
	default:
		return nil
	}
}

// loop checks the comprehension that a CEL macro such as all(), filter() or map() expands to.
func (c *checker) loop(loop ast.ComprehensionExpr, vars scope) *valueType {
	over := c.infer(loop.IterRange(), vars)
	initial := c.infer(loop.AccuInit(), vars)
	inner := maps.Clone(vars)
	inner[loop.AccuVar()], inner[loop.IterVar()] = initial, nil
	if over != nil && over.item != nil && over.item.kind != kindNothing {
		inner[loop.IterVar()] = over.item
	}
	step := c.infer(loop.LoopStep(), inner)
	after := maps.Clone(vars)
	after[loop.AccuVar()] = union(initial, step)
	return c.infer(loop.Result(), after)
}

func (c *checker) call(e ast.Expr, vars scope) *valueType {
	call := e.AsCall()
	operands := call.Args()
	if call.IsMemberFunction() {
		operands = append([]ast.Expr{call.Target()}, operands...)
	}
	args := make([]*valueType, len(operands))
	for i, operand := range operands {
		args[i] = c.infer(operand, vars)
	}
	switch call.FunctionName() {
	case operators.Equals, operators.NotEquals:
		c.compare(e, args[0], args[1])
	case operators.In:
		if args[1] != nil {
			c.key(args[1], args[0], true)
			c.compare(e, args[0], args[1].item)
		}
	case operators.OptSelect:
		return c.key(args[0], args[1], false)
	case operators.Index, operators.OptIndex:
		return c.index(e, args[0], args[1])
	case operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot:
		for i, arg := range args {
			c.condition(operands[i], arg)
		}
	case operators.Conditional:
		c.condition(operands[0], args[0])
		return union(args[1], args[2])
	case operators.Add:
		if sum := union(args[0], args[1]); sum != nil && sum.kind == kindList {
			return sum
		}
	case "or", "orValue":
		return union(args[0], args[1])
	case "value", "dyn":
		return args[0]
	}
	return c.declared(e)
}

func (c *checker) condition(e ast.Expr, t *valueType) {
	if t != nil && t.kind != kindBool {
		c.report(literal{id: e.ID()}, "", "%s is used as a condition, which must be a bool", t.described())
	}
}

func (c *checker) index(e ast.Expr, of, key *valueType) *valueType {
	switch {
	case of == nil:
		return nil
	case of.kind == kindList && of.item != nil && of.item.kind != kindNothing:
		return of.item
	case of.kind == kindObject:
		c.compare(e, key, of.item)
	}
	return c.key(of, key, true)
}

// key checks an index expression such as c["action"]. The parameter "of" describes the object, and "key" describes the index. Every string
// that the index can evaluate to must name a field of the object. The result is the field's type if the index has only one possible value,
// and nil otherwise.
func (c *checker) key(of, key *valueType, quoted bool) (t *valueType) {
	if key == nil || of == nil || of.kind != kindObject {
		return nil
	}
	for _, name := range key.literals {
		t = c.field(of, name, quoted)
	}
	if len(key.literals) != 1 {
		return nil
	}
	return t
}

func (c *checker) field(of *valueType, name literal, quoted bool) *valueType {
	if of == nil || of.kind == kindObject && of.fields == nil {
		return nil
	}
	if of.kind != kindObject {
		c.report(name, "", "%s has no field %q", of.described(), name.text)
		return nil
	}
	t, ok := of.fields[name.text]
	if !ok {
		names := slices.Sorted(maps.Keys(of.fields))
		correction := template.Closest(name.text, names)
		if quoted {
			correction = quote(correction)
		}
		c.report(name, correction, "there is no field %q; the fields are %s", name.text, strings.Join(names, ", "))
	}
	return t
}

// compare records a mistake if values of the types a and b can never be equal.
func (c *checker) compare(e ast.Expr, a, b *valueType) {
	if a == nil || b == nil || a.kind == kindNothing || b.kind == kindNothing {
		return
	}
	if a.literals != nil {
		a, b = b, a
	}
	if a.kind != b.kind {
		at := literal{id: e.ID()}
		correction := ""
		if a.kind == kindBool && len(b.literals) == 1 {
			at, correction = b.literals[0], template.Closest(b.literals[0].text, []string{"true", "false"})
		}
		c.report(at, correction, "%s is never equal to %s", a.described(), b.described())
		return
	}
	if a.kind == kindList {
		c.compare(e, a.item, b.item)
	}
	for _, l := range b.literals {
		switch {
		case a.allowed != nil && !slices.Contains(a.allowed, l.text):
			c.report(l, quote(intended(l.text, a.allowed)), "%q is not a valid %s; the values are %s", l.text, a.field, listed(a.allowed))
		case a.field == "type":
			// A resource type that Slipway does not know may be a new AWS type. Report it only if it is a known type with the wrong
			// capitalization, such as "AWS::S3::bucket".
			names := schema.Names()
			if i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, l.text) }); i >= 0 && !slices.Contains(names, l.text) {
				c.report(l, quote(names[i]), "%q is not a valid resource type, because types are case-sensitive", l.text)
			}
		}
	}
}

func (t *valueType) described() string {
	if t.field == "" {
		return string(t.kind)
	}
	return fmt.Sprintf("%s (%s)", t.field, t.kind)
}

// intended returns the allowed value that the author probably meant, or "". It recognizes synonyms and misspellings.
func intended(wrong string, allowed []string) string {
	for _, synonyms := range [][]string{{"add", "create"}, {"modify", "update", "change"}, {"remove", "delete", "destroy"}} {
		if !slices.Contains(synonyms, strings.ToLower(wrong)) {
			continue
		}
		if i := slices.IndexFunc(allowed, func(v string) bool { return slices.Contains(synonyms, strings.ToLower(v)) }); i >= 0 {
			return allowed[i]
		}
	}
	return template.Closest(wrong, allowed)
}

func listed(values []string) string { return `"` + strings.Join(values, `", "`) + `"` }

// quote writes a correction as a CEL string literal.
func quote(correction string) string {
	if correction == "" {
		return ""
	}
	return "'" + correction + "'"
}
