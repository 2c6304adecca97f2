package planpolicy

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

// These limits keep the message of a type error short. The message is stored in the run's summary (runlog.Header), which has a size limit.
const (
	maxMistakes        = 10
	maxExpressionBytes = 4096 // A longer expression is left out of the error message.
)

// mistake is one error that typeCheck found in a policy. The correction field is the replacement for the wrong text, or "" if there is no
// obvious fix.
type mistake struct {
	at                  literal
	message, correction string
}

// typeError is the error for a policy that fails the type check. corrected is a suggested replacement for the policy's CEL expression. It
// is "" unless all mistakes could be fixed automatically.
type typeError struct{ message, corrected string }

func (e *typeError) Error() string { return e.message }

func newTypeError(env *cel.Env, p plan.Policy, tree *ast.AST, mistakes []mistake) *typeError {
	var lines []string
	for _, m := range mistakes[:min(len(mistakes), maxMistakes)] {
		at := tree.SourceInfo().GetStartLocation(m.at.id)
		lines = append(lines, fmt.Sprintf("%s:%d:%d: %s", p.Name, at.Line(), at.Column()+1, m.message))
	}
	if len(p.CEL) > maxExpressionBytes {
		return &typeError{message: strings.Join(lines, "\n")}
	}
	e := &typeError{message: strings.Join(append(lines, "The expression is:", strings.TrimSpace(p.CEL)), "\n")}
	// Suggest the corrected expression only if it passes the type check.
	corrected := correct(p.CEL, tree.SourceInfo(), mistakes)
	if again, issues := env.Compile(corrected); issues.Err() == nil && len(typeCheck(again.NativeRep())) == 0 {
		e.corrected = strings.TrimSpace(corrected)
	}
	return e
}

// correct applies the corrections to the text of a policy, from its end to its start so that the positions stay valid.
func correct(source string, positions *ast.SourceInfo, mistakes []mistake) string {
	start := func(m mistake) int {
		at, _ := positions.GetOffsetRange(m.at.id)
		return int(at.Start)
	}
	for _, m := range slices.SortedFunc(slices.Values(mistakes), func(a, b mistake) int { return cmp.Compare(start(b), start(a)) }) {
		runes := []rune(source) // CEL's positions are in code points, not bytes
		from := min(max(start(m), 0), len(runes))
		head := string(runes[:from])
		tail := string(runes[from:])
		// For a field such as c.action, CEL gives the position of the dot or of the enclosing has() call. Search for the name from there.
		found := regexp.MustCompile(`["']?\b` + regexp.QuoteMeta(m.at.text) + `\b["']?`).FindStringIndex(tail)
		if found == nil || m.correction == "" {
			continue
		}
		// When correcting a string literal, keep the author's choice of single or double quotes.
		source = head + tail[:found[0]] + strings.ReplaceAll(m.correction, "'", tail[found[0]:found[0]+1]) + tail[found[1]:]
	}
	return source
}
