package signin

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

func TestTheConfiguredEndpointAndDurationApplyToAProfilesCalls(t *testing.T) {
	const endpoint, own = "http://127.0.0.1:1", "http://127.0.0.1:2"
	l := &loader{settings: aws.Config{BaseEndpoint: new(endpoint), ConfigSources: []any{
		config.SharedConfig{RoleARN: "outer", Source: &config.SharedConfig{RoleARN: "inner", RoleDurationSeconds: new(15 * time.Minute)}},
	}}}
	outer := stscreds.AssumeRoleOptions{RoleARN: "outer", RoleSessionName: "ann", Client: sts.New(sts.Options{})}
	l.role(&outer)
	inner := stscreds.WebIdentityRoleOptions{RoleARN: "inner", RoleSessionName: "ann", Client: sts.New(sts.Options{BaseEndpoint: new(own)})}
	l.webIdentity(&inner)
	portal := ssocreds.Options{Client: sso.New(sso.Options{})}
	l.ssoRole(&portal)
	var token ssocreds.SSOTokenProviderOptions
	l.ssoToken(&token)
	got := aws.ToStringSlice([]*string{
		outer.Client.(*sts.Client).Options().BaseEndpoint, inner.Client.(*sts.Client).Options().BaseEndpoint,
		portal.Client.(*sso.Client).Options().BaseEndpoint, ssooidc.New(ssooidc.Options{}, token.ClientOptions...).Options().BaseEndpoint,
	})
	if want := []string{endpoint, own, endpoint, endpoint}; !slices.Equal(got, want) {
		t.Errorf("the endpoints are %q, want %q", got, want)
	}
	if outer.Duration != time.Hour || inner.Duration != 15*time.Minute {
		t.Errorf("the durations are %s and %s, want 1h and 15m", outer.Duration, inner.Duration)
	}
}

func TestCredentialsAreRenewedInTime(t *testing.T) {
	clk := clocktest.NewFake(time.Unix(1e9, 0))
	var failure, ended error
	s := &session{clock: clk, ended: func(err error) { ended = err }}
	s.source = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: clk.Now().String(), SecretAccessKey: "s", CanExpire: true, Expires: clk.Now().Add(time.Hour)}, failure
	})
	s.accepted.Store(true)
	loggedOut := errors.New("logged out")
	for _, step := range []struct {
		name    string
		minutes time.Duration
		forURL  bool
		failure error
		// left is the expected remaining lifetime of the credentials in minutes, or 0 if an error is expected.
		left time.Duration
		ends bool
	}{
		{name: "the first request", left: 60},
		{name: "a later request", minutes: 30, left: 30},
		{name: "a URL", forURL: true, left: 60},
		{name: "shortly before the end", minutes: 56, left: 60},
		{name: "a failed renewal while they are valid", minutes: 57, failure: loggedOut, left: 3},
		{name: "a network error after their end", minutes: 4, failure: errors.New("connection reset")},
		{name: "an ended login", failure: loggedOut, ends: true},
	} {
		clk.Advance(step.minutes * time.Minute)
		failure = step.failure
		ctx := t.Context()
		if step.forURL {
			ctx = awscall.Presigning(ctx)
		}
		c, err := s.Retrieve(ctx)
		if left := max(c.Expires.Sub(clk.Now()), 0); left != step.left*time.Minute || (err != nil) != (left == 0) || (ended != nil) != step.ends {
			t.Errorf("%s: %s are left, %v, ended by %v; want %+v", step.name, left, err, ended, step)
		}
	}
}
