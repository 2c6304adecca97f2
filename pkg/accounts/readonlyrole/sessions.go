package readonlyrole

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Sessions assumes the read-only roles of accounts with the user's own credentials. It keeps one session for each account. It does not
// remember a denial, so a long command notices a role that is created meanwhile. It is safe for concurrent use.
type Sessions struct {
	// Config returns the user's configuration. It is first called when a role is needed.
	Config func(context.Context) (aws.Config, error)
	// Path returns the IAM path of the control plane's roles, or "". A role that is not at the path "/" is looked for there. It may be nil.
	Path func(context.Context) string

	mu       sync.Mutex
	cfg      aws.Config
	user     *arn.ARN
	sessions map[string]Session
}

// Session is a session of one account's role.
type Session struct {
	ARN string
	// Config has the session's credentials, which are renewed before they expire.
	Config aws.Config
	// Command lets the user assume the role, if an administrator of the account runs it. It changes nothing that the role allows already.
	Command diag.Command
}

// UnavailableError reports that STS has denied the role. STS does not say whether the role exists.
type UnavailableError struct {
	Account string
	// Command is like Session.Command. It creates the role if necessary.
	Command diag.Command
}

// Error implements error.
func (e *UnavailableError) Error() string {
	return "account " + e.Account + " has no role " + Name + " that you may assume"
}

// Remedy returns a sentence that says how the user gets the role.
func (e *UnavailableError) Remedy() string {
	return "Ask an administrator of account " + e.Account + " to run " + e.Command.String() + " there."
}

// expiryWindow is the time before its expiry at which a session is renewed.
const expiryWindow = 5 * time.Minute

// Assume returns a session of an account's role, with a configuration for the region. After a denial, the error is an *UnavailableError.
func (s *Sessions) Assume(ctx context.Context, account, region string) (Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	session, ok := s.sessions[account]
	if !ok {
		if err := s.identify(ctx, region); err != nil {
			return Session{}, err
		}
		var err error
		if session, err = s.find(ctx, account); err != nil {
			return Session{}, err
		}
		s.sessions[account] = session
	}
	session.Config.Region = region
	return session, nil
}

// ConfigOf is like Assume, but returns only the session's configuration and the role's ARN.
func (s *Sessions) ConfigOf(ctx context.Context, account, region string) (aws.Config, string, error) {
	session, err := s.Assume(ctx, account, region)
	return session.Config, session.ARN, err
}

// identify loads the user's configuration and ARN, unless they are known.
func (s *Sessions) identify(ctx context.Context, region string) error {
	if s.user != nil {
		return nil
	}
	cfg, err := s.Config(ctx)
	if err != nil {
		return err
	}
	cfg.Region = cmp.Or(cfg.Region, region)
	identity, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return fmt.Errorf("calling sts:GetCallerIdentity: %w", err)
	}
	user, err := arn.Parse(aws.ToString(identity.Arn))
	if err != nil {
		return fmt.Errorf("reading the ARN of the credentials: %w", err)
	}
	s.cfg = cfg
	s.user = &user
	s.sessions = map[string]Session{}
	return nil
}

// find assumes the role at the path "/", or else at the path of the control plane's roles.
func (s *Sessions) find(ctx context.Context, account string) (Session, error) {
	command := diag.Slipway("onboard").Option("--reader", readerOf(*s.user)).Option("--region", s.cfg.Region)
	session, err := s.start(ctx, account, "/")
	if awscall.Denied(err) && s.Path != nil {
		if rolePath := s.Path(ctx); rolePath != "" && rolePath != "/" {
			command = command.Option("--role-path", rolePath)
			session, err = s.start(ctx, account, rolePath)
		}
	}
	switch {
	case awscall.Denied(err):
		return Session{}, &UnavailableError{Account: account, Command: command}
	case err != nil:
		return Session{}, fmt.Errorf("assuming role %s: %w", session.ARN, err)
	}
	session.Command = command
	return session, nil
}

func (s *Sessions) start(ctx context.Context, account, rolePath string) (Session, error) {
	session := Session{ARN: "arn:" + s.user.Partition + ":iam::" + account + ":role" + rolePath + Name, Config: s.cfg.Copy()}
	assume := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(s.cfg), session.ARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = sessionName(*s.user)
		o.Duration = time.Hour
	})
	session.Config.Credentials = aws.NewCredentialsCache(assume, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = expiryWindow })
	_, err := session.Config.Credentials.Retrieve(ctx)
	return session, err
}

// sessionName returns the name of the user or of the user's own session, so that CloudTrail shows it. STS needs at least two characters.
func sessionName(user arn.ARN) string {
	if name := path.Base(user.Resource); len(name) >= 2 {
		return name
	}
	return "slipway"
}

// readerOf returns the principal by which a trust policy names a user. That is the role of a session, whose ARN lacks the role's path. The
// roles of IAM Identity Center always have a path, so for them it is the session, which is named after the person.
func readerOf(user arn.ARN) string {
	parts := strings.Split(user.Resource, "/")
	if len(parts) == 3 && parts[0] == "assumed-role" && !strings.HasPrefix(parts[1], "AWSReservedSSO_") {
		user.Service = "iam"
		user.Resource = "role/" + parts[1]
	}
	if !IsReader(user.String()) {
		return "ROLE_ARN" // The root user and federated users can't assume roles.
	}
	return user.String()
}
