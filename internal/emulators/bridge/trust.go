package bridge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// defaultAccount is the account in which MiniStack executes a request whose access key is not an account ID.
const defaultAccount = "000000000000"

// checkTrust applies the rules for trust policies that hold whatever the caller's permissions are. A policy can name only roles that exist.
// A caller that is not a role is an administrator of its account, and can assume only the roles that trust that account.
func (g *guard) checkTrust(r *http.Request, body []byte, by caller, isRole bool) (*denial, error) {
	s, _ := calls.SignatureOf(r)
	if s.Service != "iam" && s.Service != "sts" {
		return nil, nil
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return nil, err
	}
	switch action := form.Get("Action"); {
	case action == "CreateRole":
		return g.checkPrincipals(r.Context(), form.Get("AssumeRolePolicyDocument"))
	case action == "UpdateAssumeRolePolicy":
		return g.checkPrincipals(r.Context(), form.Get("PolicyDocument"))
	case action != "AssumeRole" || isRole || strings.HasPrefix(s.AccessKey, "ASIA"):
		return nil, nil // The role of a session that was not started through the gateway is unknown.
	}
	by.account = defaultAccount
	if accountID.MatchString(s.AccessKey) {
		by.account = s.AccessKey
	}
	by.role = "arn:aws:iam::" + by.account + ":root"
	needs, err := calls.Of(r, body, calls.Place{Account: by.account})
	if err != nil {
		return nil, err
	}
	for _, need := range needs {
		need.Context = by.context(r, g.clock.Now())
		need.Context["aws:PrincipalType"] = []string{"Account"}
		trusted, err := g.trusted(r.Context(), by, need, iampolicy.Decision{Allowed: true}, body)
		if err != nil {
			return nil, err
		}
		if !trusted {
			return by.denied(need), nil
		}
	}
	return nil, nil
}

// checkPrincipals rejects a trust policy that names a role which does not exist. IAM stores the unique ID of each role
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html#principal-roles).
func (g *guard) checkPrincipals(ctx context.Context, policy string) (*denial, error) {
	d, err := iampolicy.Parse([]byte(policy))
	if err != nil {
		return nil, err
	}
	for _, s := range d.Statement {
		for _, principal := range jsonvalue.Texts(s.Principal) {
			role, err := arn.Parse(principal)
			if err != nil || !strings.HasPrefix(role.Resource, "role/") {
				continue
			}
			// The cache is bypassed, because the role may have been created a moment ago.
			name := role.Resource[strings.LastIndexByte(role.Resource, '/')+1:]
			_, err = iam.NewFromConfig(g.roles.in(role.AccountID)).GetRole(ctx, &iam.GetRoleInput{RoleName: &name})
			if awscall.Code(err) == "NoSuchEntity" {
				return &denial{http.StatusBadRequest, "MalformedPolicyDocument", fmt.Sprintf(`Invalid principal in policy: "AWS":%q`, principal)}, nil
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return nil, nil
}

// chained adds sts:SetSourceIdentity to the needs of an AssumeRole request if the caller's session has a source identity. The next session
// inherits it (https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_temp_control-access_monitor.html).
func (c caller) chained(needs []iampolicy.Call) []iampolicy.Call {
	i := slices.IndexFunc(needs, func(need iampolicy.Call) bool { return need.Action == "sts:AssumeRole" })
	if i < 0 || c.sourceIdentity == "" {
		return needs
	}
	return append(needs, iampolicy.Call{Action: "sts:SetSourceIdentity", Resource: needs[i].Resource})
}

// denied returns the error for an action that the caller is not allowed.
func (c caller) denied(need iampolicy.Call) *denial {
	return &denial{message: fmt.Sprintf("User: %s is not authorized to perform: %s on resource: %s", c.role, need.Action, need.Resource)}
}

// trusted reports whether an AssumeRole call is allowed. That depends on the target role's trust policy and on the caller's own policies.
// The own argument is the result of evaluating the caller's policies.
func (g *guard) trusted(ctx context.Context, by caller, need iampolicy.Call, own iampolicy.Decision, body []byte) (bool, error) {
	if own.By != nil && !own.Allowed {
		return false, nil // an explicit deny overrides the trust policy
	}
	target, err := g.roles.read(ctx, need.Resource)
	if errors.Is(err, attached.ErrNoRole) {
		return false, nil // STS returns AccessDenied if the role does not exist
	}
	if err != nil {
		return false, err
	}
	if form, err := url.ParseQuery(string(body)); err == nil {
		maps.Copy(need.Context, assumeRoleContext(form))
	}
	to, err := arn.Parse(need.Resource)
	if err != nil {
		return false, err
	}
	trust, err := target.Trust.Trusts(need.Action, by.role, "arn:"+to.Partition+":iam::"+by.account+":root", need.Context)
	if err != nil {
		return false, fmt.Errorf("the trust policy of %s: %w", need.Resource, err)
	}
	return trust == iampolicy.TrustNamed && to.AccountID == by.account || trust != iampolicy.TrustNone && own.Allowed, nil
}
