package accounts

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// These session tags are set when a role is assumed. The role's policies can refer to them, as in ${aws:PrincipalTag/slipway:stack}, and
// they appear in CloudTrail.
const (
	StackTag = "slipway:stack" // StackTag holds the stack's name. A nested stack uses the name of its root stack, because its own name has a "~", which STS does not allow.
	RunTag   = "slipway:run"   // RunTag holds the run's ID, which is also the role session name.
)

// RoleError reports that a role can't be used. An AWS call that needs the role fails with this error before the request is sent. RoleError
// is a smithy.APIError with the code AccessDenied, so that the deploy knows that the request had no effect.
type RoleError struct {
	// Role is the ARN of the role. It is "" if the stack is in another account and was given no role.
	Role string
	// Account is the AWS account of the stack that needs the role.
	Account string
	Own     string // Own is the control plane's account or, with --direct, the user's account.
	// ExternalID is true if the request to assume the role had an external ID.
	ExternalID bool
	// SourceIdentity is true if the request to assume the role had a source identity.
	SourceIdentity bool
	// Foreign is true if the role is not in the stack's account.
	Foreign bool
	// Direct is true if the user's own process, and not a control plane, tried to use the role.
	Direct bool
	Err    error // Err is the error from STS, or nil if STS was not called.
}

var _ smithy.APIError = (*RoleError)(nil)

// Error implements error.
func (e *RoleError) Error() string {
	switch {
	case e.Role == "" && e.Direct:
		return fmt.Sprintf("the credentials are of account %s, and the stack goes to account %s", e.Own, e.Account)
	case e.Role == "":
		return fmt.Sprintf("this control plane has no role in account %s: it works in account %s", e.Account, e.Own)
	case e.Foreign:
		return fmt.Sprintf("role %s is not of account %s, which the stack goes to", e.Role, e.Account)
	}
	return fmt.Sprintf("role %s in account %s can't be assumed: access is denied", e.Role, e.Account)
}

// Next returns advice on how to fix the error.
func (e *RoleError) Next() string {
	switch {
	case e.Direct && (e.Role == "" || e.Foreign):
		return "Use credentials of account " + e.Account + ", or name a role there with --role-arn. The flag can be repeated, once for each account."
	case e.Direct:
		return "Check that the role exists and that its trust policy lets your own identity assume it (sts:AssumeRole and sts:TagSession). A new role can take a moment to become usable."
	case e.Role == "":
		return "Create an execution role in account " + e.Account + " and name it for the stack in the control plane's policy."
	case e.Foreign:
		return "Name a role of account " + e.Account + " for the stack in the control plane's policy."
	}
	next := "Check that the role exists, that its trust policy lets this control plane's function roles assume it (sts:AssumeRole and sts:TagSession"
	if e.SourceIdentity {
		next += ", and sts:SetSourceIdentity because the admission policy has sourceIdentity for it"
	}
	if e.ExternalID {
		next += ", with the external ID of the control plane's policy"
	}
	return next + "), and that its name is one that the control plane's ExecutionRoleNames allow. A new role can take a moment to become usable."
}

// Unwrap returns the cause.
func (e *RoleError) Unwrap() error { return e.Err }

// ErrorCode implements smithy.APIError.
func (e *RoleError) ErrorCode() string { return "AccessDenied" }

// ErrorMessage implements smithy.APIError. It leaves out the message from STS, which adds only the name of the caller's session.
func (e *RoleError) ErrorMessage() string { return e.Error() + ". " + e.Next() }

// ErrorFault implements smithy.APIError.
func (e *RoleError) ErrorFault() smithy.ErrorFault { return smithy.FaultClient }

// denialRetries has the delays between attempts to assume a role that STS has denied. IAM is eventually consistent, so a new role or a
// changed policy takes some seconds to take effect everywhere
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency).
var denialRetries = backoff.Policy{First: time.Second, Attempts: 5}

const (
	// denialTTL is how long an AccessDenied error from AssumeRole is cached. Without the cache, every request in a run would wait through the
	// same retries.
	denialTTL = time.Minute
	// maxSessions is how many sessions are cached. There is one for each combination of role, stack and run.
	maxSessions = 64
	// expiryWindow is the time before expiry at which a session is renewed. It gives requests that use the old credentials time to finish.
	expiryWindow = 5 * time.Minute
)

// sessions caches the credentials of assumed roles. A session belongs to one role, stack and run, because its tags identify the stack and
// the run. All requests of the run share the session, which is renewed before it expires. A session lasts an hour, the default and the
// maximum for role chaining (https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles.html#iam-term-role-chaining).
type sessions struct {
	client stscreds.AssumeRoleAPIClient
	clock  clock.Clock
	direct bool

	mu     sync.Mutex
	cached map[acting.Acting]*session
	// order lists the keys of the cached sessions, oldest first.
	order []acting.Acting
}

type session struct {
	cache *aws.CredentialsCache

	mu     sync.Mutex
	denied error
	until  time.Time
}

// retrieve returns credentials for the role that the argument a names, in a session for a's stack and run.
func (s *sessions) retrieve(ctx context.Context, a acting.Acting) (aws.Credentials, error) {
	c, err := s.session(a).retrieve(ctx, s.clock)
	if isDenied(err) {
		return c, &RoleError{Direct: s.direct, Role: a.Role.ARN, Account: a.Stack.Account, ExternalID: a.Role.ExternalID != "", SourceIdentity: a.Role.SourceIdentity != "", Err: err}
	}
	if err != nil {
		return c, fmt.Errorf("assuming role %s: %w", a.Role.ARN, err)
	}
	return c, nil
}

func (s *sessions) session(a acting.Acting) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if kept, ok := s.cached[a]; ok {
		return kept
	}
	if s.cached == nil {
		s.cached = map[acting.Acting]*session{}
	}
	if len(s.order) == maxSessions {
		delete(s.cached, s.order[0])
		s.order = s.order[1:]
	}
	assume := stscreds.NewAssumeRoleProvider(s.client, a.Role.ARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = a.RunID
		o.Tags = []types.Tag{{Key: aws.String(StackTag), Value: aws.String(state.OutermostStack(a.Stack.Name))}, {Key: aws.String(RunTag), Value: &a.RunID}}
		o.Duration = time.Hour
		if a.Role.ExternalID != "" {
			o.ExternalID = &a.Role.ExternalID
		}
		if a.Role.SourceIdentity != "" {
			o.SourceIdentity = &a.Role.SourceIdentity
		}
	})
	// Wrap the provider in a plain function, so that the SDK's cache does not recognize its type. For the SDK's own provider types, the
	// cache does two unwanted things. It caches denials, so a newly created role would not be retried. It also keeps using expired
	// credentials after a failed refresh, so a revoked role would not stop working.
	made := &session{cache: aws.NewCredentialsCache(aws.CredentialsProviderFunc(assume.Retrieve), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = expiryWindow })}
	s.cached[a] = made
	s.order = append(s.order, a)
	return made
}

// retrieve gets credentials from the cache, which sends one request to STS for all concurrent callers. After a denial, one caller retries
// for some seconds. If the role is still denied, the other callers get the same error without retrying.
func (s *session) retrieve(ctx context.Context, clk clock.Clock) (aws.Credentials, error) {
	c, err := s.cache.Retrieve(ctx)
	if !isDenied(err) {
		return c, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.denied != nil && clk.Now().Before(s.until) {
		return c, s.denied
	}
	first := true // The request above was the first attempt.
	interrupted := denialRetries.Poll(ctx, clk, func() bool {
		if !first {
			c, err = s.cache.Retrieve(ctx)
		}
		first = false
		return !isDenied(err)
	})
	switch {
	case interrupted != nil:
		return c, interrupted
	case isDenied(err):
		s.denied, s.until = err, clk.Now().Add(denialTTL)
	default:
		s.denied = nil
	}
	return c, err
}

// isDenied reports whether an error is AccessDenied. STS returns it both for a role that does not exist and for one that the caller may
// not assume.
func isDenied(err error) bool {
	var api smithy.APIError
	return errors.As(err, &api) && (api.ErrorCode() == "AccessDenied" || api.ErrorCode() == "AccessDeniedException")
}

// newSessions returns a cache of role sessions. It calls STS with the credentials and the region of cfg.
func newSessions(cfg aws.Config, clk clock.Clock) *sessions {
	return &sessions{client: roleAssumer{sts.NewFromConfig(cfg)}, clock: clk}
}

// optionalTags repeats a denied request without its session tags, which need sts:TagSession.
type optionalTags struct{ client stscreds.AssumeRoleAPIClient }

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (o optionalTags) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	out, err := o.client.AssumeRole(ctx, in, opts...)
	if !isDenied(err) {
		return out, err
	}

	untagged := *in
	untagged.Tags = nil
	return o.client.AssumeRole(ctx, &untagged, opts...)
}

// Check implements acting.Roles. It tries to get credentials for the stack that ctx names. It returns a diagnostic if the stack's IAM role or
// AWS profile can't be used.
func (a *Accounts) Check(ctx context.Context, account string) (*diag.Diagnostic, error) {
	_, err := a.credentials(ctx, account)
	var unusable interface {
		smithy.APIError
		Next() string
	}
	if !errors.As(err, &unusable) {
		return nil, err
	}
	return &diag.Diagnostic{
		Severity: diag.Error, Code: "role_unusable", Summary: "no credentials for account " + account, Detail: unusable.Error(),
		Next: unusable.Next(),
	}, nil
}

// credentials returns the credentials for an account. If the stack in ctx has a role, that role is used. Otherwise the process uses its
// own credentials for its own account, and the configured profile or role for any other account.
func (a *Accounts) credentials(ctx context.Context, account string) (aws.Credentials, error) {
	acting := acting.Of(ctx)
	if acting.Role.ARN == "" && account != a.Own {
		if profile := a.Profiles[account]; profile != nil {
			return profile.retrieve(ctx, account)
		}
		acting.Role.ARN = a.Roles[account]
	}
	if acting.Role.ARN == "" {
		if account != a.Own {
			return aws.Credentials{}, &RoleError{Direct: a.Direct, Account: account, Own: a.Own}
		}
		if a.Base.Credentials == nil {
			return aws.Credentials{}, errors.New("there are no AWS credentials")
		}
		return a.Base.Credentials.Retrieve(ctx)
	}
	role, err := arn.Parse(acting.Role.ARN)
	if err != nil || role.AccountID != account {
		return aws.Credentials{}, &RoleError{Direct: a.Direct, Role: acting.Role.ARN, Account: account, Own: a.Own, Foreign: true, Err: err}
	}
	a.once.Do(func() {
		clk := a.Clock
		if clk == nil {
			clk = clock.Real{}
		}
		a.roles = newSessions(a.Base, clk)
		a.roles.direct = a.Direct
		if a.TagsOptional {
			a.roles.client = optionalTags{a.roles.client}
		}
	})
	return a.roles.retrieve(ctx, acting)
}
