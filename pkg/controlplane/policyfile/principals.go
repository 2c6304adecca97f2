package policyfile

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/tailscale/hujson"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

func isARN(principal string) bool { return strings.HasPrefix(principal, "arn:") }

// principalID matches the beginning of an aws:userid value, such as "AIDA…" for a user, "AROA…:session" for a role or the digits of an
// account ID. It also matches wildcard patterns for such values, such as "AROA…:*".
var principalID = regexp.MustCompile(`^(A[A-Z0-9]*|[0-9]*)($|[:*?[])`)

// isName reports whether a principal in the admission policy is written as a name, such as a user name. It is false for an IAM unique ID
// such as "AIDA…" and for a pattern such as "AROA…:*".
func isName(principal string) bool { return !principalID.MatchString(principal) }

// isRoleID reports whether a principal is the ID of a role, without a session or a wildcard.
func isRoleID(principal string) bool {
	return strings.HasPrefix(principal, "AROA") && !strings.ContainsAny(principal, ":*?[")
}

// Directory finds the IDs of the roles and users of one account.
type Directory struct {
	Account string
	// Lookup returns the unique ID of the IAM principal with the given name. kind is "role" or "user". It is called concurrently.
	Lookup func(ctx context.Context, kind, name string) (string, error)
}

// IAM returns a Directory that looks up the unique IDs of roles and users in IAM. account must be the account of the credentials in cfg.
func IAM(cfg aws.Config, account string) Directory {
	client := iam.NewFromConfig(cfg)
	return Directory{Account: account, Lookup: func(ctx context.Context, kind, name string) (string, error) {
		if kind == "user" {
			out, err := client.GetUser(ctx, &iam.GetUserInput{UserName: &name})
			if err != nil {
				return "", fmt.Errorf("iam:GetUser: %w", err)
			}
			return aws.ToString(out.User.UserId), nil
		}
		out, err := client.GetRole(ctx, &iam.GetRoleInput{RoleName: &name})
		if err != nil {
			return "", fmt.Errorf("iam:GetRole: %w", err)
		}
		return aws.ToString(out.Role.RoleId), nil
	}}
}

// ID converts the ARN of a user, role or session to its aws:userid. For a role, it returns a pattern that matches all the role's sessions.
func (d Directory) ID(ctx context.Context, principal string) (string, error) {
	id, err := d.id(ctx, principal)
	if err != nil {
		return "", diag.Diagnostics{{
			Severity: diag.Error, Code: "principal_not_found", Summary: "the ID of " + principal + " can't be found", Detail: err.Error(),
			Next: "Correct the ARN, or write the ID, which `aws sts get-caller-identity --query UserId` prints for that principal.",
		}}
	}
	return id, nil
}

func (d Directory) id(ctx context.Context, principal string) (string, error) {
	a, err := arn.Parse(principal)
	if err != nil {
		return "", err
	}
	kind, name, _ := strings.Cut(a.Resource, "/")
	session := ""
	switch a.Service + ":" + kind {
	case "iam:user":
		name = path.Base(name)
	case "iam:role":
		name = path.Base(name)
		session = ":*"
	case "sts:assumed-role":
		var ok bool
		if name, session, ok = strings.Cut(name, "/"); !ok || session == "" {
			return "", errors.New("the ARN of a session ends in assumed-role/ROLE/SESSION")
		}
		kind = "role"
		session = ":" + session
	default:
		return "", errors.New("it is not the ARN of an IAM role, an IAM user or a role's session")
	}
	switch {
	case a.AccountID != d.Account:
		return "", fmt.Errorf("callers must have credentials of the control plane's account, which is %s", d.Account)
	case strings.ContainsAny(name, "*?"):
		return "", errors.New("the name of a role or user can't have a wildcard")
	}
	id, err := d.Lookup(ctx, kind, name)
	if err == nil && id == "" {
		err = errors.New("IAM has returned no ID")
	}
	return id + session, err
}

// Resolve replaces the ARNs in "principals", "approval.by", "acceptAssetsFrom" and "except" with IDs. It keeps the comments and the layout
// of the file, and leaves each ARN in a comment. A file that is not valid JSON is returned as it is, for Check to report.
func (d Directory) Resolve(ctx context.Context, body []byte) ([]byte, error) {
	root, invalid := input.Parse(body)
	if invalid != nil {
		return body, nil //nolint:nilerr // Check reports the syntax error later
	}

	var arns []string
	mentions := map[string][]*hujson.Value{}
	for _, v := range principalsIn(&root) {
		literal, _ := v.Value.(hujson.Literal)
		if literal.Kind() != '"' || !isARN(literal.String()) {
			continue
		}

		if mentions[literal.String()] == nil {
			arns = append(arns, literal.String())
		}
		mentions[literal.String()] = append(mentions[literal.String()], v)
	}

	problems := make([]diag.Diagnostics, len(arns))
	var lookups errgroup.Group
	lookups.SetLimit(lookupsAtOnce)
	for i, principal := range arns {
		lookups.Go(func() error {
			id, err := d.ID(ctx, principal)
			problems[i] = diag.From(err)
			for _, v := range mentions[principal] {
				noteARN(v, principal)
				v.Value = hujson.String(id)
			}
			return nil
		})
	}
	_ = lookups.Wait() // The errors are in problems.

	return root.Pack(), slices.Concat(problems...).Err()
}

// lookupsAtOnce is low, because IAM throttles a whole account.
const lookupsAtOnce = 8

// KeepNames gives each ID in a policy the comment with its ARN that the same ID has in the stored policy. A file that was made from
// `slipway policy show --json` has no comments, and the control plane takes the names of its callers from them.
func KeepNames(body, stored []byte) []byte {
	root, err := input.Parse(body)
	if err != nil {
		return body
	}

	known := resolvedIn(stored)
	for _, v := range principalsIn(&root) {
		literal, _ := v.Value.(hujson.Literal)
		if literal.Kind() != '"' || resolvedARN().Match(v.BeforeExtra) {
			continue
		}
		if i := slices.IndexFunc(known, func(p resolved) bool { return p.id == literal.String() }); i >= 0 {
			noteARN(v, known[i].arn)
		}
	}
	return root.Pack()
}

// noteARN puts a comment with a principal's ARN in front of its ID.
func noteARN(id *hujson.Value, principal string) {
	id.BeforeExtra = slices.Concat(id.BeforeExtra, []byte("/* "+strings.ReplaceAll(principal, "*/", "* /")+" */ "))
}

// principalsIn returns the values of a policy that name principals.
func principalsIn(root *hujson.Value) []*hujson.Value {
	return slices.Concat(
		find(root, "rules", "*", "principals", "*"), find(root, "rules", "*", "approval", "by", "*"), find(root, "rules", "*", "acceptAssetsFrom", "*"),
		find(root, "freezes", "*", "except", "*"))
}

// find returns the JSON values at the given key path. The key "*" selects every element of an array. Keys are matched case-insensitively,
// as in encoding/json.
func find(v *hujson.Value, keys ...string) (found []*hujson.Value) {
	if len(keys) == 0 {
		return []*hujson.Value{v}
	}
	switch parent := v.Value.(type) {
	case *hujson.Array:
		for i := range parent.Elements {
			if keys[0] == "*" {
				found = append(found, find(&parent.Elements[i], keys[1:]...)...)
			}
		}
	case *hujson.Object:
		for i, m := range parent.Members {
			if name, _ := m.Name.Value.(hujson.Literal); strings.EqualFold(name.String(), keys[0]) {
				found = append(found, find(&parent.Members[i].Value, keys[1:]...)...)
			}
		}
	}
	return found
}
