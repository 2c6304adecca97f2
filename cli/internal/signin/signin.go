// Package signin loads the user's AWS configuration so that profiles work as in the AWS CLI, and keeps the credentials valid while a
// command runs. The SDK reads the files and calls STS and SSO. This package handles the points where the SDK differs from the AWS CLI: the
// endpoint and session duration for those calls, MFA, and the detection of an expired login. It also gives role sessions stable names.
package signin

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Options select the AWS configuration to load.
type Options struct {
	Profile, Region string
	// NeedsRegion gives a profile without a region that of the default profile, as the CDK CLI does.
	NeedsRegion bool
	// Role, if set, is the ARN of a role that the credentials of the profile assume.
	Role string
	// AskCode asks for the code of an MFA device. It is called at most once for each role.
	AskCode func(device string) (string, error)
	// Ended, if set, is called when previously working credentials have expired and can't be renewed.
	Ended func(error)
}

// Load reads the configuration, and sends no request. needsCode reports whether the first use of the credentials calls AskCode.
func Load(ctx context.Context, o Options) (cfg aws.Config, needsCode bool, err error) {
	common := []func(*config.LoadOptions) error{
		// Silence the SDK's logger. Its warnings, for example about a response body that it could not drain, would appear between the progress
		// lines.
		config.WithLogger(logging.Nop{}), config.WithRegion(o.Region), config.WithSharedConfigProfile(o.Profile),
		config.WithAPIOptions([]func(*middleware.Stack) error{requestlog.FromEnvironment().Middleware}),
	}
	// Load the configuration twice. This first pass finds settings such as a custom endpoint. The second pass needs them in advance,
	// because the SDK creates its credential clients before it reads the configured endpoint.
	settings, err := config.LoadDefaultConfig(ctx, append(common, config.WithCredentialsProvider(aws.AnonymousCredentials{}))...)
	if err != nil {
		return cfg, false, err
	}
	if settings.Region == "" && o.NeedsRegion {
		settings.Region = regionOfDefaultProfile(ctx)
	}
	settings.Region = partition.Region(settings.Region)
	common = append(common, config.WithRegion(settings.Region))
	settings.HTTPClient = connections.Shared(settings.HTTPClient)
	l := &loader{settings: settings, askCode: o.AskCode}
	cfg, err = config.LoadDefaultConfig(ctx, append(common,
		config.WithAssumeRoleCredentialOptions(l.role), config.WithWebIdentityRoleCredentialOptions(l.webIdentity),
		config.WithSSOProviderOptions(l.ssoRole), config.WithSSOTokenProviderOptions(l.ssoToken),
	)...)
	if err != nil {
		return cfg, false, err
	}
	// An EC2 instance role has no login that could expire. The SDK keeps using the role's credentials during an outage of the metadata
	// service, as AWS intends.
	if cache, ok := cfg.Credentials.(*aws.CredentialsCache); ok && !cache.IsCredentialsProvider((*ec2rolecreds.Provider)(nil)) {
		cfg.Credentials = &session{source: l.source(cache), client: settings.HTTPClient, clock: clock.Real{}, profile: o.Profile, ended: o.Ended}
	}
	cfg.HTTPClient = settings.HTTPClient
	cfg.APIOptions = append(cfg.APIOptions, resendIfExpired)

	if o.Role != "" {
		cfg.Credentials = assume(cfg, o.Role)
	}
	return cfg, l.needsCode, nil
}

// regionOfDefaultProfile returns "" if that profile has no region, or can't be read.
func regionOfDefaultProfile(ctx context.Context) string {
	cfg, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(config.DefaultSharedConfigProfile),
		config.WithCredentialsProvider(aws.AnonymousCredentials{}))
	if err != nil {
		return ""
	}

	return cfg.Region
}

// assume returns the credentials of a role. A session lasts an hour, which is the limit for a role that another role assumes.
func assume(cfg aws.Config, role string) aws.CredentialsProvider {
	cfg.Region = cmp.Or(cfg.Region, "us-east-1")
	source := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = "slipway"
		o.Duration = time.Hour
	})
	return aws.NewCredentialsCache(source, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = 5 * time.Minute })
}

// loader adjusts the options of the SDK's credential providers.
type loader struct {
	settings  aws.Config
	askCode   func(string) (string, error)
	needsCode bool
}

// source returns a provider that gets new credentials whenever it is called.
func (l *loader) source(cache *aws.CredentialsCache) aws.CredentialsProvider {
	if login := l.loginProvider(cache); login != nil {
		return &loginSource{provider: login}
	}
	if process := l.processProvider(cache); process != nil {
		return process
	}
	return aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		cache.Invalidate()
		return cache.Retrieve(ctx)
	})
}

// sourceProfile returns the profile that provides the first credentials: the selected one, or the last of its chain of source profiles.
func (l *loader) sourceProfile() config.SharedConfig {
	for _, source := range l.settings.ConfigSources {
		if profile, ok := source.(config.SharedConfig); ok {
			for profile.Source != nil {
				profile = *profile.Source
			}
			return profile
		}
	}
	return config.SharedConfig{}
}

func (l *loader) role(o *stscreds.AssumeRoleOptions) {
	device := aws.ToString(o.SerialNumber)
	o.SerialNumber = nil
	client, ok := o.Client.(*sts.Client)
	if !ok { // The SDK also calls this function without a client, to validate the options.
		return
	}
	client = l.withEndpoint(client)
	source, cached := client.Options().Credentials.(*aws.CredentialsCache)
	var named *namedRole
	if o.RoleSessionName == "" {
		named = newNamedRole(client)
		client = named.source
	}
	o.Client = client
	o.Duration = l.duration(o.RoleARN)
	if device != "" {
		l.needsCode = true
		o.Client = &mfaClient{client: client, device: device, askCode: l.askCode}
	}
	if named != nil {
		named.next = o.Client
		o.Client = named
	}
	if cached && !source.IsCredentialsProvider((*ec2rolecreds.Provider)(nil)) && l.loginProvider(source) == nil {
		o.Client = chainedRole{next: o.Client, source: source}
	}
}

// chainedRole makes every renewal of a role renew its source profile too. The STS client would otherwise keep the source's credentials
// until the time at which they were due to expire, even if AWS rejects them earlier.
type chainedRole struct {
	next   stscreds.AssumeRoleAPIClient
	source *aws.CredentialsCache
}

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (r chainedRole) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	defer r.source.Invalidate()
	return r.next.AssumeRole(ctx, in, opts...)
}

func (l *loader) webIdentity(o *stscreds.WebIdentityRoleOptions) {
	if client, ok := o.Client.(*sts.Client); ok {
		o.Client = l.withEndpoint(client)
		o.Duration = l.duration(o.RoleARN)
		if o.RoleSessionName == "" {
			o.Client = &namedWebIdentity{next: o.Client}
		}
	}
}

func (l *loader) withEndpoint(client *sts.Client) *sts.Client {
	return sts.New(client.Options(), func(o *sts.Options) {
		o.BaseEndpoint = cmp.Or(o.BaseEndpoint, l.settings.BaseEndpoint)
		o.HTTPClient = l.settings.HTTPClient
		o.Region = cmp.Or(o.Region, "aws-global")
		if login := l.loginProvider(o.Credentials); login != nil {
			o.Credentials = aws.NewCredentialsCache(login) // This cache refreshes a login early enough for calls to STS.
		}
		if process := l.processProvider(o.Credentials); process != nil {
			o.Credentials = aws.NewCredentialsCache(process)
		}
	})
}

func (l *loader) ssoRole(o *ssocreds.Options) {
	if client, ok := o.Client.(*sso.Client); ok {
		o.Client = sso.New(client.Options(), func(o *sso.Options) {
			o.BaseEndpoint = cmp.Or(o.BaseEndpoint, l.settings.BaseEndpoint)
			o.HTTPClient = l.settings.HTTPClient
		})
	}
}

func (l *loader) ssoToken(o *ssocreds.SSOTokenProviderOptions) {
	o.ClientOptions = append(o.ClientOptions, func(o *ssooidc.Options) {
		o.BaseEndpoint = cmp.Or(o.BaseEndpoint, l.settings.BaseEndpoint)
		o.HTTPClient = l.settings.HTTPClient
	})
}

// duration returns the duration_seconds of a role's profile, or an hour. The SDK's default is 15 minutes.
func (l *loader) duration(role string) time.Duration {
	for _, source := range l.settings.ConfigSources {
		shared, _ := source.(config.SharedConfig)
		for p := &shared; p != nil; p = p.Source {
			if p.RoleARN == role && p.RoleDurationSeconds != nil {
				return *p.RoleDurationSeconds
			}
		}
	}
	return time.Hour
}
