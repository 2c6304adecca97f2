package template

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// SubPart is a piece of the body of Fn::Sub: literal text, or a placeholder.
type SubPart struct {
	Text string // literal text, with ${!x} already turned into ${x}
	// Name is the placeholder's whole name, such as "Bucket", "DB.Endpoint.Address" or "AWS::Region". It is "" for literal text.
	Name string
	// Target and Attribute are Name split at its first dot.
	Target, Attribute string
}

// placeholder matches the text that CloudFormation accepts between ${ and }: "variable names in Fn::Sub syntax must contain only
// alphanumeric characters, underscores, periods, and colons".
var placeholder = lazy.Regexp(`^[A-Za-z0-9_.:]+$`)

// ParseSub splits the body of Fn::Sub
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-sub.html). An unclosed "${" is
// literal text. An error identifies the malformed placeholder by its number. It does not quote the body, which may contain secrets.
func ParseSub(body string) ([]SubPart, error) {
	var parts []SubPart
	var text strings.Builder
	flush := func() {
		if text.Len() > 0 {
			parts = append(parts, SubPart{Text: text.String()})
			text.Reset()
		}
	}
	for n := 1; ; n++ {
		start := strings.Index(body, "${")
		if start < 0 {
			break
		}
		length := strings.IndexByte(body[start:], '}')
		if length < 0 {
			break
		}
		text.WriteString(body[:start])
		name := body[start+2 : start+length]
		body = body[start+length+1:]
		if literal, ok := strings.CutPrefix(name, "!"); ok {
			text.WriteString("${" + literal + "}")
			continue
		}
		if !placeholder().MatchString(name) {
			return nil, fmt.Errorf("placeholder %d is not a name: letters, digits, '_', '.' and ':' are allowed; ${!…} means a literal ${…}", n)
		}
		flush()
		target, attribute, _ := strings.Cut(name, ".")
		if target == "" || (attribute == "" && strings.Contains(name, ".")) {
			return nil, fmt.Errorf("placeholder %d has an empty name before or after its dot", n)
		}
		parts = append(parts, SubPart{Name: name, Target: target, Attribute: attribute})
	}
	text.WriteString(body)
	flush()
	return parts, nil
}
