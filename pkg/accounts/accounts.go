// Package accounts creates the AWS clients that work in a stack's account and region, under the stack's role. Both the control plane's
// Lambda functions and the CLI in --direct mode use this package.
package accounts

import (
	"context"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	cc "github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Accounts creates the AWS clients for a stack's account and region. It caches the Cloud Control clients and the role sessions, so the
// invocations of a Lambda function share them. It is safe for concurrent use.
//
// Credentials are chosen for each request. The request's context names the stack and its IAM role (see acting.Acting):
//   - A stack that has a role uses that role.
//   - A stack without a role uses the process's credentials if it is in the process's account.
//   - Any other stack uses its account's entry in Profiles or Roles. Without an entry, requests fail with a RoleError.
type Accounts struct {
	Base aws.Config
	Own  string // Own is the AWS account that the credentials in Base belong to.
	// Direct is true if Base holds the user's own credentials. Error messages then suggest passing --role-arn instead of editing a control
	// plane's policy.
	Direct bool
	// Profiles maps the IDs of other accounts to the AWS profiles that have their credentials. It is set only with --direct, and is used
	// for a stack that was given no role.
	Profiles map[string]*Profile
	// Roles maps the IDs of other accounts to the ARNs of roles to assume there. It is set only with --direct, and is used for a stack that
	// was given no role.
	Roles map[string]string
	// TagsOptional makes Accounts assume a role without session tags if it is denied with them.
	TagsOptional bool
	// Clock is used to wait between attempts to assume a newly created role. The default is clock.Real.
	Clock clock.Clock

	mu      sync.Mutex
	clients map[place]*cc.Client

	once  sync.Once
	roles *sessions
}

var _ acting.Roles = (*Accounts)(nil)

type place struct{ account, region string }

// Config returns the configuration for clients of one account and region.
func (a *Accounts) Config(account, region string) aws.Config {
	cfg := a.Base.Copy()
	cfg.Region = region
	// The SDK calls this credentials provider for every request. The credentials must not be cached in the client, because one client serves
	// many roles.
	cfg.Credentials = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		return a.credentials(a.withDestinationRole(ctx), account)
	})
	return cfg
}

// withDestinationRole returns the context for requests that publish an asset to an account other than the stack's. With --direct, where the
// CLI calls AWS itself, those requests assume the role that the asset manifest names for the destination.
//
// On a control plane it returns ctx unchanged, so the requests fail for lack of a role in the other account. Otherwise anyone who can
// upload an assembly could pick any role that trusts the control plane.
func (a *Accounts) withDestinationRole(ctx context.Context) context.Context {
	to := asset.ForeignOf(ctx)
	if to.Account == "" || !a.Direct {
		return ctx
	}
	actor := acting.Of(ctx)
	actor.Stack.Account = to.Account
	actor.Role = acting.Role{ARN: to.Role}
	return acting.With(ctx, actor)
}

// Secrets returns the secret.Source that resolves dynamic references, such as {{resolve:secretsmanager:...}}, by calling AWS.
func (a *Accounts) Secrets() secret.Source {
	return &secret.AWS{SSM: a.ssmAPI, SecretsManager: a.secretsManager}
}

// AssetBuckets returns the storage for file assets in the buckets of the stacks' accounts.
func (a *Accounts) AssetBuckets() *AssetStorage { return NewAssetStorage(a, false) }

// cloudControl returns the cached Cloud Control API client for an account and region.
func (a *Accounts) cloudControl(account, region string) cloudcontrol.API {
	a.mu.Lock()
	defer a.mu.Unlock()
	at := place{account, region}
	client, ok := a.clients[at]
	if !ok {
		if a.clients == nil {
			a.clients = map[place]*cc.Client{}
		}
		client = cc.NewFromConfig(a.Config(account, region))
		a.clients[at] = client
	}
	return client
}

// functions returns the Lambda client that custom.Provider uses to invoke the handlers of custom resources.
func (a *Accounts) functions(account, region string) custom.Functions {
	return lambda.NewFromConfig(a.Config(account, region))
}

func (a *Accounts) topics(account, region string) custom.Topics {
	return sns.NewFromConfig(a.Config(account, region))
}

func (a *Accounts) ec2(account, region string) *ec2.Client {
	return ec2.NewFromConfig(a.Config(account, region))
}

func (a *Accounts) ssm(account, region string) *ssm.Client {
	return ssm.NewFromConfig(a.Config(account, region))
}

// ssmAPI returns the SSM client that resolves dynamic references. secretsManager does the same for Secrets Manager.
func (a *Accounts) ssmAPI(_ context.Context, in secret.Where) (secret.SSMAPI, error) {
	return a.ssm(in.Account, in.Region), nil
}

func (a *Accounts) secretsManager(_ context.Context, in secret.Where) (secret.SecretsManagerAPI, error) {
	return secretsmanager.NewFromConfig(a.Config(in.Account, in.Region)), nil
}
