package iampolicy

import "slices"

// Trust is the result of evaluating a role's trust policy for a principal in the same account.
type Trust int

const (
	// TrustNone means that the principal can't assume the role, whatever its own policies allow.
	TrustNone Trust = iota
	// TrustAccount means that the policy trusts the account, so the principal's own policies decide.
	TrustAccount
	// TrustNamed means that the trust policy lists the principal explicitly, so the principal needs no permission of its own.
	TrustNamed
)

// Trusts evaluates this trust policy for a principal and an action, such as sts:AssumeRole or sts:TagSession. The account argument is the
// ARN of the root user of the principal's account (https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html). The context
// argument holds the request's condition keys.
func (d Document) Trusts(action, principal, account string, context map[string][]string) (Trust, error) {
	trust := TrustNone
	for i := range d.Statement {
		s := d.Statement[i]
		named := s.principals()
		var of Trust
		switch {
		case slices.Contains(named, principal):
			of = TrustNamed
		case slices.Contains(named, account), slices.Contains(named, "*"):
			of = TrustAccount
		default:
			continue
		}
		s.Resource = []string{"*"}
		applies, err := s.Applies(Call{Action: action, Resource: "*", Context: context})
		switch {
		case err != nil:
			return TrustNone, err
		case applies && s.Effect == "Deny":
			return TrustNone, nil
		case applies:
			trust = max(trust, of)
		}
	}
	return trust, nil
}

// principals returns the AWS principals of a statement. It omits service principals.
func (s *Statement) principals() []string {
	of := s.Principal
	if kinds, ok := of.(map[string]any); ok {
		of = kinds["AWS"]
	}
	switch of := of.(type) {
	case string:
		return []string{of}
	case []any:
		var out []string
		for _, one := range of {
			if text, ok := one.(string); ok {
				out = append(out, text)
			}
		}
		return out
	}
	return nil
}
