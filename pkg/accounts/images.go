package accounts

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
)

// registries logs in to the ECR registries of the stacks' accounts. A password is valid for twelve hours, and is cached by role, account
// and region.
type registries struct {
	aws *Accounts

	mu     sync.Mutex
	logins map[registryUser]registryLogin
}

type registryUser struct {
	role            acting.Role
	account, region string
}

type registryLogin struct {
	host  string
	auth  authn.AuthConfig
	until time.Time
}

// Registry returns an image.Remote that publishes Docker image assets to ECR in the accounts of the stacks.
func (a *Accounts) Registry() image.Remote {
	r := &registries{aws: a, logins: map[registryUser]registryLogin{}}
	return image.Remote{Find: r.find, Transport: connections.Transport(a.Base), Slots: make(chan struct{}, asset.Uploads)}
}

func (r *registries) find(ctx context.Context, at image.Place) (name.Repository, authn.Authenticator, error) {
	l, err := r.login(ctx, at)
	if err != nil {
		return name.Repository{}, nil, err
	}
	repository, err := name.NewRepository(l.host + "/" + at.Repository)
	return repository, authn.FromConfig(l.auth), err
}

func (r *registries) login(ctx context.Context, at image.Place) (registryLogin, error) {
	key := registryUser{acting.Of(r.aws.withDestinationRole(ctx)).Role, at.Account, at.Region}
	r.mu.Lock()
	have, ok := r.logins[key]
	r.mu.Unlock()
	if ok && time.Until(have.until) > expiryWindow {
		return have, nil
	}
	out, err := ecr.NewFromConfig(r.aws.Config(at.Account, at.Region)).GetAuthorizationToken(ctx, &ecr.GetAuthorizationTokenInput{})
	if err != nil {
		return have, fmt.Errorf("getting an ECR authorization token: %w", err)
	}
	if len(out.AuthorizationData) == 0 {
		return have, errors.New("getting an ECR authorization token: the response has none")
	}
	given := out.AuthorizationData[0]
	plain, err := base64.StdEncoding.DecodeString(aws.ToString(given.AuthorizationToken))
	user, password, both := strings.Cut(string(plain), ":")
	if err != nil || !both {
		return have, errors.New("getting an ECR authorization token: the token can't be read") // err is omitted because it could contain the token
	}
	_, host, _ := strings.Cut(aws.ToString(given.ProxyEndpoint), "://")
	have = registryLogin{host: strings.TrimSuffix(host, "/"), auth: authn.AuthConfig{Username: user, Password: password}, until: aws.ToTime(given.ExpiresAt)}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.logins) >= maxSessions {
		clear(r.logins)
	}
	r.logins[key] = have
	return have, nil
}
