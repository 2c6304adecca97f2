// Package cloud performs the context lookups of CDK apps against AWS. Each kind of lookup has its own file. Results have the format
// that aws-cdk-lib's constructs read (@aws-cdk/cloud-assembly-api, lib/context) and that the CDK CLI writes to cdk.context.json, so
// either tool can use the other's file.
//
// Lookups use the credentials of the command line's user, and assume the stack's lookup role if possible (access.go). After a denial,
// they use the account's read-only role (readonly.go). The package sends no request and
// reads no configuration before the first lookup.
package cloud

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

// Options configures the credentials for lookups and the callback that receives messages for the user.
type Options struct {
	// Config returns the caller's configuration. Its first successful result is cached.
	Config func(context.Context) (aws.Config, error)
	// Notice receives messages for the user, one sentence each. It is never called concurrently. Nil discards them.
	Notice func(string)
	// ReadOnlyRole is called after a lookup was denied. If it is nil, the denial stands.
	ReadOnlyRole AssumeFunc
}

// Lookups performs every kind of context lookup against AWS. It is safe for concurrent use.
type Lookups struct {
	registry lookup.Registry
	access   access
	readOnly AssumeFunc
}

// New returns a Lookups that uses the caller's credentials. It sends no request.
func New(o Options) *Lookups {
	l := &Lookups{access: access{config: o.Config, notify: o.Notice, sessions: map[string]*assumed{}}, readOnly: o.ReadOnlyRole}
	for kind, f := range map[string]lookupFunc{
		"ami":                                 image,
		"availability-zones":                  zones,
		"cc-api-provider":                     resources,
		"endpoint-service-availability-zones": endpointServiceZones,
		"hosted-zone":                         hostedZone,
		"key-provider":                        key,
		"load-balancer":                       loadBalancer,
		"load-balancer-listener":              listener,
		"security-group":                      securityGroup,
		"ssm":                                 parameter,
		"vpc-provider":                        vpc,
	} {
		l.registry.Register(kind, lookup.Func(func(ctx context.Context, q lookup.Query) (any, error) {
			return l.runLookup(ctx, q, f)
		}))
	}
	l.registry.Register("plugin", lookup.Func(plugin))
	return l
}

// Lookup performs q. If nothing matches and the query sets ignoreErrorOnMissingContext, Lookup returns the query's dummyValue. Error
// messages include the account, the region and the role. The following error types have a Next method that returns advice: *NotFoundError,
// *AmbiguousError, *DeniedError, *AccountError, *RoleError and *CredentialsError.
func (l *Lookups) Lookup(ctx context.Context, q lookup.Query) (any, error) {
	return l.registry.Lookup(ctx, q)
}

// Identity returns the account of the caller's credentials and the configured region, which may be "".
func (l *Lookups) Identity(ctx context.Context) (account, region string, err error) {
	cfg, err := l.access.base(ctx)
	if err != nil {
		return "", "", err
	}
	c, err := retrieve(ctx, cfg)
	if err != nil {
		return "", cfg.Region, err
	}
	if c.AccountID != "" {
		return c.AccountID, cfg.Region, nil
	}
	identity, err := l.access.caller(ctx, cfg)
	return identity.account, cfg.Region, err
}

// lookupFunc performs one kind of CDK context lookup, such as finding a VPC, in a given account and region.
type lookupFunc func(ctx context.Context, in *environment, q lookup.Query) (any, error)

func (l *Lookups) runLookup(ctx context.Context, q lookup.Query, f lookupFunc) (any, error) {
	var v any
	in, err := l.access.open(ctx, q)
	if err == nil {
		v, err = perform(ctx, in, q, f)
	}
	// The read-only role does not allow cc-api-provider, which can read any resource.
	if account := deniedIn(in, err); account != "" && l.readOnly != nil && q.Kind != "cc-api-provider" {
		return l.withReadOnlyRole(ctx, q, f, account, err)
	}
	if in != nil && in.notice != "" {
		l.access.notices.emit(l.access.notify, in.notice)
	}
	return v, err
}

// perform performs a lookup with the credentials of one environment.
func perform(ctx context.Context, in *environment, q lookup.Query, f lookupFunc) (any, error) {
	v, err := f(ctx, in, q)
	var none *NotFoundError
	if errors.As(err, &none) {
		if dummy, ok := q.Props["dummyValue"]; ok && q.Props["ignoreErrorOnMissingContext"] == true {
			return dummy, nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("in %s: %w", in, err)
	}
	return v, nil
}

// notices emits messages for the user one at a time, and drops duplicates.
type notices struct {
	mu   sync.Mutex
	seen map[string]bool
}

func (n *notices) emit(notify func(string), text string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if notify == nil || n.seen[text] {
		return
	}
	if n.seen == nil {
		n.seen = map[string]bool{}
	}
	n.seen[text] = true
	notify(text)
}
