package style

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

// derivesCodes is the only function that may recognize our own messages by their words, because earlier releases stored no codes.
const derivesCodes = "codes.fromWords"

// speakToAWS lists the directories whose errors are AWS's, and which therefore test their words.
var speakToAWS = []string{
	"pkg/aws/awscall", "pkg/aws/cfn", "pkg/aws/connections", "pkg/aws/s3client", "pkg/aws/s3upload",
	"pkg/providers/cloudcontrol", "pkg/providers/custom", "pkg/providers/internal", "pkg/providers/sdk", "pkg/resource/provider",
}

// readOtherWords lists the other functions that test the words of AWS or of a library.
var readOtherWords = []string{
	"accounts.CloudFormationOutputs", "accounts.configForRole", "command.deniedByOrganization", "diagnosis.HasLead", "diagnosis.MemoryAdvice",
	"diagnosis.assetStorage", "diagnosis.deniedAsPublic", "diagnosis.permission", "eventual.Says", "input.Explain",
	"input.explainParser", "lastresort.classify", "lastresort.needsReplacement", "lastresort.rejection", "macro.absent", "migration.failed",
	"resourcetype.FixedLimitAdvice", "scheduler.Throttled", "scheduler.startErrorOf", "storage.DeniedByOrganization", "template.notYAML",
	// the error of a custom resource's handler
	"secrets.handlerFailure",
	// the events of a user's log
	"evidence.invocationsOf", "evidence.isForAnother", "evidence.linesOf", "evidence.matches", "evidence.names",
	"functionlogs.ShowInvocation", "functionlogs.StartedRequest",
}

// readNames lists the functions that look for something in our messages that a rewording keeps.
var readNames = []string{
	// a flag, or the file of moves
	"durable.stepAdvice",
	// a name, an ARN or a value
	"constructnames.References", "constructnames.reword", "diagnosis.leadOf", "durable.cause", "planner.causes", "secrets.maskWord", "views.warningText",
	"secret.Text", "secret.replace", "texts.Covers",
	"constructnames.Message", "constructnames.wholeForLabel", "diagnosis.sourceOf",
	// a value of a saved plan, which is never reworded
	"planview.access",
	// a rollout's reason, which is a code
	"durable.auditOfRevert", "durable.causeOf", "eventlog.HasReason", "eventlog.codeOf", "spec.Code", "views.flowDiagnostic",
	// the same message
	"command.awaitTurn", "command.repeats", "durable.reportWarnings", "durable.warnOnce", "executor.reportWait", "secrets.changeProgress",
	"waits.Of",
}

// readStarlark lists the functions that keep a mistake in a flow from being shown twice. They recognize it by the words of the Starlark
// program, whose problems have the format of the callback and so can't say which key they concern.
var readStarlark = []string{"flowcheck.mentions", "flowcheck.mentionsAt"}

// messageFields are the names of the fields that hold a text for people, if their type is string.
var messageFields = []string{"Summary", "Detail", "Next", "Message", "FullMessage", "Reason", "Note", "Error", "Warning", "Skipped", "Advice", "Plain"}

// searches matches the functions of the standard library that look for words in a text.
var searches = regexp.MustCompile(`^(strings\.(Contains|Count|Cut|CutPrefix|CutSuffix|EqualFold|HasPrefix|HasSuffix|Index|LastIndex|Replace|ReplaceAll|Split|SplitN|SplitSeq|TrimPrefix|TrimSuffix)|slices\.(Contains|Index)|fmt\.Sscanf|\(\*regexp\.Regexp\)\.(Find|Match|Replace)\w+)$`)

var (
	word = regexp.MustCompile(`[A-Za-z]{2}`)
	// phrase tells a message from an identifier, which some fields with the name Reason or Error hold.
	phrase = regexp.MustCompile(`\S \S`)
)

// messages finds the expressions whose value is made of a message.
type messages struct {
	*program
	// carriers are the variables and parameters that are given a message, and the functions that return one.
	carriers map[types.Object]bool
}

func (m messages) is(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.BinaryExpr:
		return e.Op == token.ADD && (m.is(e.X) || m.is(e.Y))
	case *ast.SliceExpr:
		return m.is(e.X)
	case *ast.CallExpr:
		if method, ok := e.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "Error" && len(e.Args) == 0 {
			return true
		}
		f := m.callee(e)
		if f == nil || f.Pkg() == nil {
			return false
		}
		return m.carriers[f] || slices.Contains([]string{"cmp", "fmt", "strings", "texts"}, f.Pkg().Name()) && slices.ContainsFunc(e.Args, m.is)
	}
	v, ok := m.object(e).(*types.Var)
	return ok && (m.carriers[v] || v.IsField() && isOurs(v) && isString(v.Type()) && slices.Contains(messageFields, v.Name()))
}

func isString(t types.Type) bool { return t == types.Typ[types.String] }

// follow finds the carriers. It finds the functions first, because one that returns what it was given is not a carrier: most of its callers
// pass something else.
func (m messages) follow() {
	type flow struct {
		to    types.Object
		value ast.Expr
	}
	var local, passed []flow
	for function, n := range m.nodes() {
		if r, ok := n.(*ast.ReturnStmt); ok && len(r.Results) == 1 && isString(m.TypeOf(r.Results[0])) && function != nil {
			local = append(local, flow{function, r.Results[0]})
		}
		_, isCall := n.(*ast.CallExpr)
		for v, value := range m.assignments(n) {
			if !isOurs(v) || v.IsField() || !isString(v.Type()) {
				continue
			}
			passed = append(passed, flow{v, value})
			if !isCall {
				local = append(local, flow{v, value})
			}
		}
	}
	for _, flows := range [][]flow{local, passed} {
		for before := -1; before < len(m.carriers); {
			before = len(m.carriers)
			for _, f := range flows {
				if m.is(f.value) {
					m.carriers[f.to] = true
				}
			}
		}
	}
}

// isWords reports whether the expression that a message is tested against may be words, as the pattern defines them. Another message is
// not: a test for a duplicate holds however both are worded.
func (m messages) isWords(e ast.Expr, pattern *regexp.Regexp) bool {
	if value := m.Types[e].Value; value != nil {
		return value.Kind() == constant.String && pattern.MatchString(constant.StringVal(value))
	}
	v, _ := m.object(e).(*types.Var)
	return v == nil || !m.is(e)
}

// testsWords reports whether a node compares a message with words, or searches it for some.
func (m messages) testsWords(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		compares := func(message, other ast.Expr) bool { return m.is(message) && m.isWords(other, phrase) }
		return (n.Op == token.EQL || n.Op == token.NEQ) && (compares(n.X, n.Y) || compares(n.Y, n.X))
	case *ast.SwitchStmt:
		return n.Tag != nil && m.is(n.Tag)
	case *ast.CallExpr:
		f := m.callee(n)
		switch {
		case f == nil || !slices.ContainsFunc(n.Args, m.is) || !searches.MatchString(f.FullName()):
			return false
		case f.Pkg().Name() == "strings":
			return m.is(n.Args[0]) && m.isWords(n.Args[1], word)
		}
		return true
	}
	return false
}

const plantedBranches = `package planted

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const locked = "the stack is locked"

func Tests(d, other diag.Diagnostic, op runlog.Op, err error) []any {
	lower := strings.ToLower(d.Detail)
	switch op.Reason { // wrong
	}
	fmt.Sscanf(d.Summary, "it has %d more", new(int)) // wrong
	return []any{
		d.Summary == locked, // wrong
		strings.Contains(d.Next, "--wait-for-lock"), // wrong
		strings.HasPrefix(lower, "denied"), // wrong
		strings.HasSuffix(text(op), locked), // wrong
		regexp.MustCompile(locked).MatchString(err.Error()), // wrong
		mentionsLock(op.Error.Message),
		d.Code == "stack_locked",
		d.Next == "",
		d.Summary == other.Summary,
		strings.TrimSuffix(d.Summary, "."),
		strings.Contains(d.Stack, "prod"),
	}
}

func text(op runlog.Op) string   { return op.LogicalID + ": " + op.Reason }
func mentionsLock(s string) bool { return strings.Contains(s, "lock") } // wrong
`

func TestNoCodeBranchesOnTheWordsOfOurMessages(t *testing.T) {
	t.Parallel()
	m := messages{loadProgram(t, plantedBranches), map[types.Object]bool{}}
	m.follow()
	exceptions := slices.Concat([]string{derivesCodes}, readOtherWords, readNames, readStarlark)
	var found []violation
	needed := map[string]bool{}
	for function, n := range m.nodes() {
		if !m.testsWords(n) {
			continue
		}
		name := ""
		if function != nil {
			name = function.Pkg().Name() + "." + function.Name()
		}
		v := m.violation(n, name+" tests the words of a message; test a code or a typed value instead")
		needed[name] = true
		if !slices.Contains(exceptions, name) && !slices.ContainsFunc(speakToAWS, func(dir string) bool { return within(v.Filename, dir) }) {
			found = append(found, v)
		}
	}
	report(t, plantedBranches, found)
	for _, name := range exceptions {
		if !needed[name] {
			t.Errorf("%s is listed as an exception, but does not test a message", name)
		}
	}
}
