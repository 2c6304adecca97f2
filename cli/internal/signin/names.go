package signin

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os/user"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/sessionname"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// The SDK names a role session after the time, so a control plane would see another caller in every command. If the user has configured no
// name, the clients in this file name the session after the identity that assumes the role. The machine's user name would not do, because
// many people are "root" or "ubuntu". Like mfaClient, they need no lock.

// namedRole assumes a role under the name of the source profile's identity.
type namedRole struct {
	next stscreds.AssumeRoleAPIClient
	// source signs with credentials, which holds the source profile's credentials during one call of AssumeRole. A credential_process
	// therefore runs once, and not once for each request.
	source      *sts.Client
	credentials *aws.CredentialsCache
	name        string
}

func newNamedRole(client *sts.Client) *namedRole {
	r := &namedRole{credentials: aws.NewCredentialsCache(client.Options().Credentials)}
	r.source = sts.New(client.Options(), func(o *sts.Options) { o.Credentials = r.credentials })
	return r
}

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (r *namedRole) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	defer r.credentials.Invalidate()
	if _, err := r.credentials.Retrieve(ctx); err != nil {
		return nil, err
	}
	if r.name == "" {
		switch who, err := r.source.GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{}); {
		case awscall.Code(err) == "AccessDenied": // The action needs no permission, but the policy of a VPC endpoint can deny it.
			r.name = aws.ToString(in.RoleSessionName)
		case err != nil:
			return nil, fmt.Errorf("identifying the source profile: %w", err)
		default:
			r.name = nameOfIdentity(who, user.Current)
		}
	}
	named := *in
	named.RoleSessionName = &r.name
	return r.next.AssumeRole(ctx, &named, opts...)
}

var instanceSession = lazy.Regexp(`:assumed-role/.+/i-[0-9a-f]{8,17}$`)

// nameOfIdentity returns the session name for an IAM user or a role session. Everybody who logs in to an EC2 instance shares the session of
// its role, so there the operating system's user counts too.
func nameOfIdentity(who *sts.GetCallerIdentityOutput, localUser func() (*user.User, error)) string {
	arn := aws.ToString(who.Arn)
	name := arn[strings.LastIndexAny(arn, ":/")+1:]
	if instanceSession().MatchString(arn) {
		if u, err := localUser(); err == nil {
			name = u.Username
		}
	}
	return sessionname.For(name, aws.ToString(who.Account), aws.ToString(who.UserId), name)
}

// namedWebIdentity assumes a role under the name of the token's subject.
type namedWebIdentity struct {
	next stscreds.AssumeRoleWithWebIdentityAPIClient
	name string
}

// AssumeRoleWithWebIdentity implements stscreds.AssumeRoleWithWebIdentityAPIClient. If the token names no subject, the SDK's first name
// lasts for the whole command.
func (w *namedWebIdentity) AssumeRoleWithWebIdentity(ctx context.Context, in *sts.AssumeRoleWithWebIdentityInput, opts ...func(*sts.Options)) (*sts.AssumeRoleWithWebIdentityOutput, error) {
	w.name = cmp.Or(w.name, nameInToken(aws.ToString(in.WebIdentityToken)), aws.ToString(in.RoleSessionName))
	named := *in
	named.RoleSessionName = &w.name
	return w.next.AssumeRoleWithWebIdentity(ctx, &named, opts...)
}

// nameInToken returns the session name for an OpenID Connect ID token, or "" for any other token. STS verifies the token.
func nameInToken(token string) string {
	parts := strings.Split(strings.TrimSpace(token), ".")
	if len(parts) != 3 {
		return ""
	}
	var claims struct {
		Issuer   string `json:"iss"`
		Subject  string `json:"sub"`
		Email    string `json:"email"`
		Username string `json:"preferred_username"`
		// The subject of a CI job is a repository. These claims name the person who has started the job.
		GitHubUser string `json:"actor"`
		GitLabUser string `json:"user_login"`
	}
	body, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	if err != nil || json.Unmarshal(body, &claims) != nil || claims.Subject == "" {
		return ""
	}
	name := cmp.Or(claims.GitHubUser, claims.GitLabUser, claims.Email, claims.Username, claims.Subject)
	return sessionname.For(name, claims.Issuer, claims.Subject, name)
}
