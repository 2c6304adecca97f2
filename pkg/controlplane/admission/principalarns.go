package admission

import (
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// arnComment matches the comment that `slipway policy put` leaves directly before the ID of a principal.
var arnComment = lazy.Regexp(`/\* (arn:[\w-]+:(?:iam|sts)::\d{12}:[\w+=,.@/-]+) \*/\s*$`)

// namedPrincipal is a principal of the policy, and the ARN from which its ID was looked up.
type namedPrincipal struct{ pattern, arn string }

// namedPrincipals returns the principals that a policy file had by their ARNs.
func namedPrincipals(body []byte) (found []namedPrincipal) {
	root, err := input.Parse(body)
	if err != nil {
		return nil
	}
	for v := range root.All() {
		literal, _ := v.Value.(hujson.Literal)
		if m := arnComment().FindSubmatch(v.BeforeExtra); m != nil && literal.Kind() == '"' {
			found = append(found, namedPrincipal{literal.String(), string(m[1])})
		}
	}
	return found
}

// ARNOf returns the ARN of a caller's role or user, or "" if the policy does not have it. A pattern that can match other roles too names
// nobody.
func (p Policy) ARNOf(principal string) string {
	id, _, _ := strings.Cut(principal, ":")
	for _, named := range p.named {
		if named.pattern == principal || named.pattern == id+":*" {
			return named.arn
		}
	}
	return ""
}
