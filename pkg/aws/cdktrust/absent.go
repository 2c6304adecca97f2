package cdktrust

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// IAM rejects a trust policy whose Principal is a role that does not exist. It accepts the role's account with a condition on
// aws:PrincipalArn, which allows the same role and nobody else
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html#principal-roles).

// These prefixes of a Sid mark the statements that ByCondition has written. The first replaces a whole statement. The second has some of
// the principals of the statement before it.
const (
	sidWhole = "SlipwayAbsentRoles"
	sidPart  = "SlipwayAlsoAbsentRoles"
)

// Roles returns the ARNs of the CDK's execution roles that ByCondition can move in a policy.
func Roles(policy any) []string {
	var roles []string
	for _, s := range statements(policy) {
		for _, principal := range principals(s) {
			if _, ok := parseRole(principal); ok && isPlain(s) {
				roles = append(roles, principal.(string))
			}
		}
	}
	return roles
}

// isPlain reports whether a statement has the form that the CDK writes: it allows actions to AWS principals, and has no other fields.
func isPlain(s map[string]any) bool {
	kinds, _ := s["Principal"].(map[string]any)
	return len(s) == 3 && s["Effect"] == "Allow" && s["Action"] != nil && len(kinds) == 1 && kinds["AWS"] != nil
}

// ByCondition returns a policy that names the absent execution roles in a condition, and not as principals. All other principals stay.
func ByCondition(policy any, absent []string) any {
	var written []any
	for i, s := range statements(policy) {
		var kept []any
		var moved []string
		for _, principal := range principals(s) {
			if _, ok := parseRole(principal); ok && slices.Contains(absent, principal.(string)) {
				moved = append(moved, principal.(string))
			} else {
				kept = append(kept, principal)
			}
		}
		if len(moved) == 0 || !isPlain(s) {
			written = append(written, s)
			continue
		}
		sid := sidWhole
		if len(kept) > 0 {
			sid = sidPart
			written = append(written, withPrincipals(s, kept))
		}
		conditional := withPrincipals(s, collections.AnyList(accountsOf(moved)))
		conditional["Sid"] = sid + strconv.Itoa(i)
		conditional["Condition"] = map[string]any{"ArnEquals": map[string]any{"aws:PrincipalArn": collections.AnyList(moved)}}
		written = append(written, conditional)
	}
	return jsonvalue.Replace(policy, []string{"Statement"}, written)
}

// Named reverses ByCondition, so that a policy from IAM can be compared with its template. It leaves a statement that somebody has edited.
func Named(policy any) any {
	var read []any
	var previous map[string]any
	found := false
	for _, s := range statements(policy) {
		roles := movedRoles(s)
		sid, _ := s["Sid"].(string)
		switch {
		case roles != nil && strings.HasPrefix(sid, sidPart) && isPlain(previous) && jsonvalue.Equal(previous["Action"], s["Action"]):
			s = withPrincipals(previous, slices.Concat(principals(previous), roles))
			read = read[:len(read)-1]
			found = true
		case roles != nil:
			s = withPrincipals(collections.Omit(s, "Sid", "Condition"), roles)
			found = true
		}
		read = append(read, s)
		previous = s
	}
	if !found {
		return policy
	}
	return jsonvalue.Replace(policy, []string{"Statement"}, read)
}

// movedRoles returns the roles in the condition of a statement that is as ByCondition has written it. It returns nil for any other one.
func movedRoles(s map[string]any) []any {
	sid, _ := s["Sid"].(string)
	marked := strings.HasPrefix(sid, sidWhole) || strings.HasPrefix(sid, sidPart)
	value, _ := jsonvalue.Field(s, "Condition", "ArnEquals", "aws:PrincipalArn")
	onlyCondition := jsonvalue.Equal(s["Condition"], map[string]any{"ArnEquals": map[string]any{"aws:PrincipalArn": value}})
	if !marked || !onlyCondition || !isPlain(collections.Omit(s, "Sid", "Condition")) {
		return nil
	}
	if !slices.Equal(accountsOf(jsonvalue.Texts(value)), collections.SortUnique(jsonvalue.Texts(s["Principal"]))) {
		return nil
	}
	return jsonvalue.Items(value)
}

// accountsOf returns the sorted ARNs of the accounts of execution roles. Any other role adds an empty string.
func accountsOf(roles []string) []string {
	return collections.SortUnique(collections.Map(roles, func(arn string) string {
		role, _ := parseRole(arn)
		return role.root
	}))
}

// withPrincipals returns a copy of a statement with other principals. Like IAM and the CDK, it writes a single one without a list.
func withPrincipals(statement map[string]any, list []any) map[string]any {
	var value any = list
	if len(list) == 1 {
		value = list[0]
	}
	s := maps.Clone(statement)
	s["Principal"] = map[string]any{"AWS": value}
	return s
}
