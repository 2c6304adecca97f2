package cloud

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

const (
	zonesResponse = `<DescribeAvailabilityZonesResponse><availabilityZoneInfo><item><zoneName>eu-west-1b</zoneName><zoneState>available</zoneState></item>` +
		`<item><zoneName>eu-west-1c</zoneName><zoneState>impaired</zoneState></item><item><zoneName>eu-west-1a</zoneName><zoneState>available</zoneState></item></availabilityZoneInfo></DescribeAvailabilityZonesResponse>`
	roleResponse = `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>` +
		`<Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`
	lookupRole = `"lookupRoleArn": "arn:${AWS::Partition}:iam::` + foreign + `:role/look-${AWS::AccountId}-${AWS::Region}"`
)

func TestNoRequestIsSentBeforeTheFirstLookup(t *testing.T) {
	New(Options{Config: func(context.Context) (aws.Config, error) {
		t.Error("the configuration was read")
		return aws.Config{}, nil
	}})
}

func TestEveryKindHasAProvider(t *testing.T) {
	l := New(Options{Config: func(context.Context) (aws.Config, error) { return aws.Config{}, errors.New("no credentials") }})
	for _, kind := range lookup.Kinds() {
		_, err := l.Lookup(t.Context(), lookup.Query{Kind: kind})
		if _, unavailable := errors.AsType[*lookup.UnavailableError](err); unavailable {
			t.Errorf("%s has no provider", kind)
		}
	}
}

func TestTheCallersCredentialsAreUsedInItsOwnAccount(t *testing.T) {
	for _, account := range []string{own, "", unknownAccount} {
		w := newWorld(t, map[string]func(call) (string, error){"DescribeAvailabilityZones": respondsWith(zonesResponse)})
		got, err := w.lookupIn(t, account, "availability-zones", `{}`)
		wantJSON(t, got, err, `["eu-west-1a", "eu-west-1b"]`)
		if c := w.last(t, "DescribeAvailabilityZones"); c.key != "CALLER" || c.region != region {
			t.Errorf("%s looked in %s", c.key, c.region)
		}
	}
}

func TestAnotherAccountNeedsARole(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": fails("AccessDenied")})
	got, err := w.lookupIn(t, foreign, "availability-zones", `{}`)
	wantError(t, got, err, "is for account "+foreign, "are of account "+own)
	if calls := w.actions(); slices.Contains(calls, "DescribeAvailabilityZones") {
		t.Errorf("called were %v", calls)
	}
}

func TestTheLookupRoleIsAssumed(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": respondsWith(roleResponse), "DescribeAvailabilityZones": respondsWith(zonesResponse)})
	for range 2 {
		got, err := w.lookupIn(t, foreign, "availability-zones", `{`+lookupRole+`, "lookupRoleExternalId": "xid",
			"assumeRoleAdditionalOptions": {"Tags": [{"Key": "team", "Value": "web"}], "DurationSeconds": 900, "RoleSessionName": "me"}}`)
		wantJSON(t, got, err, `["eu-west-1a", "eu-west-1b"]`)
	}
	want := []string{"GetCallerIdentity", "AssumeRole", "DescribeAvailabilityZones", "DescribeAvailabilityZones"}
	if calls := w.actions(); !slices.Equal(calls, want) {
		t.Errorf("called were %v: the caller and the role are asked for once", calls)
	}
	c := w.last(t, "AssumeRole")
	for name, want := range map[string]string{
		"RoleArn": "arn:aws-cn:iam::" + foreign + ":role/look-" + foreign + "-" + region, "ExternalId": "xid", "RoleSessionName": "me",
		"DurationSeconds": "900", "Tags.member.1.Key": "team", "Tags.member.1.Value": "web", "TransitiveTagKeys.member.1": "team",
	} {
		if got := c.form.Get(name); got != want {
			t.Errorf("%s of AssumeRole is %q, want %q", name, got, want)
		}
	}
	if c := w.last(t, "DescribeAvailabilityZones"); c.key != "ROLE" || c.region != region {
		t.Errorf("%s looked in %s", c.key, c.region)
	}
	if len(w.reported) != 0 {
		t.Errorf("told: %v", w.reported)
	}
}

func TestDifferentRoleOptionsGetSeparateSessions(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": respondsWith(roleResponse), "DescribeAvailabilityZones": respondsWith(zonesResponse)})
	for _, xid := range []string{"a", "b", "a"} {
		if _, err := w.lookupIn(t, foreign, "availability-zones", `{`+lookupRole+`, "lookupRoleExternalId": "`+xid+`"}`); err != nil {
			t.Fatal(err)
		}
	}
	n := 0
	for _, a := range w.actions() {
		if a == "AssumeRole" {
			n++
		}
	}
	if n != 2 {
		t.Errorf("AssumeRole was called %d times", n)
	}
	if name := w.last(t, "AssumeRole").form.Get("RoleSessionName"); name != "slipway-lookup" {
		t.Errorf("the session is called %q", name)
	}
}

func TestTheFallbackToTheCallersCredentialsIsReportedOnce(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": fails("AccessDenied"), "DescribeAvailabilityZones": respondsWith(zonesResponse)})
	for range 2 {
		got, err := w.lookup(t, "availability-zones", `{`+lookupRole+`}`)
		wantJSON(t, got, err, `["eu-west-1a", "eu-west-1b"]`)
	}
	if len(w.reported) != 1 || !strings.Contains(w.reported[0], "role/look-"+own) || !strings.Contains(w.reported[0], "denied") {
		t.Errorf("told: %v", w.reported)
	}
	if c := w.last(t, "DescribeAvailabilityZones"); c.key != "CALLER" {
		t.Errorf("%s looked", c.key)
	}
}

func TestARoleThatCannotBeAssumedIsNamed(t *testing.T) {
	for name, c := range map[string]struct{ account, code, want string }{
		"in another account":       {foreign, "AccessDenied", "access is denied, or there is no such role"},
		"for another reason":       {foreign, "RegionDisabledException", "RegionDisabledException"},
		"with expired credentials": {own, "ExpiredToken", "have expired"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": fails(c.code)})
			got, err := w.lookupIn(t, c.account, "availability-zones", `{`+lookupRole+`}`)
			wantError(t, got, err, "role/look-"+c.account, "for account "+c.account, "of account "+own, c.want)
			if w.reported != nil {
				t.Errorf("told: %v", w.reported)
			}
		})
	}
}

func TestInvalidAssumeRoleOptionsAreRejected(t *testing.T) {
	for options, want := range map[string]string{
		`{"ExternalId": "x"}`:           "lookupRoleExternalId",
		`{"Colour": "red"}`:             `unknown field "Colour"`,
		`{"DurationSeconds": "an age"}`: "DurationSeconds",
	} {
		w := newWorld(t, map[string]func(call) (string, error){})
		_, err := w.lookup(t, "availability-zones", `{`+lookupRole+`, "assumeRoleAdditionalOptions": `+options+`}`)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "an age") {
			t.Errorf("%s: got %v, want an error containing %q without the option's value", options, err, want)
		}
	}
}

func TestWithoutCredentialsTheErrorSaysSo(t *testing.T) {
	broken := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{}, errors.New("the session of profile dev is over")
	})
	for _, c := range []struct {
		credentials aws.CredentialsProvider
		want        string
	}{
		{nil, "no AWS credentials are configured"},
		{broken, "the session of profile dev is over"},
		{aws.NewCredentialsCache(ec2rolecreds.New(func(o *ec2rolecreds.Options) { o.Client = noInstance{} })), "no instance role"},
	} {
		l := New(Options{Config: func(context.Context) (aws.Config, error) {
			return aws.Config{Region: region, Credentials: c.credentials}, nil
		}})
		_, err := l.Lookup(t.Context(), lookup.Query{Kind: "ssm", Region: region})
		wantError(t, nil, err, c.want)
		if _, _, err := l.Identity(t.Context()); err == nil {
			t.Error("it has an identity")
		}
	}
	w := newWorld(t, map[string]func(call) (string, error){"GetCallerIdentity": fails("InvalidClientTokenId")})
	got, err := w.lookup(t, "ssm", `{}`)
	wantError(t, got, err, "InvalidClientTokenId")
}

// noInstance is the instance metadata client of a machine outside EC2.
type noInstance struct{}

func (noInstance) GetMetadata(context.Context, *imds.GetMetadataInput, ...func(*imds.Options)) (*imds.GetMetadataOutput, error) {
	return nil, errors.New("no route to host")
}

func TestTheIdentityIsTheCallers(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){})
	account, where, err := w.Identity(t.Context())
	if account != own || where != "us-west-2" || err != nil {
		t.Errorf("got %s, %s, %v; want %s and us-west-2", account, where, err, own)
	}
	// If the credentials include an account ID, no call to STS is needed.
	l := New(Options{Config: func(context.Context) (aws.Config, error) {
		return aws.Config{Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "a", SecretAccessKey: "b", AccountID: foreign}, nil
		})}, nil
	}})
	if account, where, err = l.Identity(t.Context()); account != foreign || where != "" || err != nil {
		t.Errorf("got %s, %s, %v; want %s and no region", account, where, err, foreign)
	}
}

func TestARegionIsNeeded(t *testing.T) {
	l := New(Options{Config: func(context.Context) (aws.Config, error) { return aws.Config{}, nil }})
	for _, r := range []string{"", unknownRegion} {
		if _, err := l.Lookup(t.Context(), lookup.Query{Kind: "ssm", Region: r}); err == nil || !strings.Contains(err.Error(), "--region") {
			t.Errorf("got %v, want an error containing %q", err, "--region")
		}
	}
}

func TestAConfigurationThatCannotBeReadIsReadAgain(t *testing.T) {
	n := 0
	l := New(Options{Config: func(context.Context) (aws.Config, error) {
		n++
		return aws.Config{}, errors.New("no such profile")
	}})
	for range 2 {
		if _, err := l.Lookup(t.Context(), lookup.Query{Kind: "ssm"}); err == nil || !strings.Contains(err.Error(), "no such profile") {
			t.Errorf("got %v, want an error containing %q", err, "no such profile")
		}
	}
	if n != 2 {
		t.Errorf("it was read %d times", n)
	}
}

func TestADenialNamesTheActionAndThePrincipal(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": respondsWith(roleResponse), "DescribeAvailabilityZones": fails("UnauthorizedOperation")})
	got, err := w.lookupIn(t, foreign, "availability-zones", `{`+lookupRole+`}`)
	wantError(t, got, err, "account "+foreign+", region "+region+", as arn:aws-cn:iam::"+foreign+":role/slipway-read-only", "ec2:DescribeAvailabilityZones is not allowed (UnauthorizedOperation)")
	var denied *DeniedError
	if !errors.As(err, &denied) || !strings.Contains(denied.Next(), "ec2:DescribeAvailabilityZones") {
		t.Errorf("got %v, want a DeniedError that names ec2:DescribeAvailabilityZones", err)
	}
}

func TestConcurrentLookupsShareTheirSTSCalls(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"AssumeRole": respondsWith(roleResponse), "DescribeAvailabilityZones": respondsWith(zonesResponse)})
	var asking sync.WaitGroup
	for range 8 {
		asking.Go(func() {
			q := lookup.Query{Kind: "availability-zones", Account: foreign, Region: region}
			if err := json.Unmarshal([]byte(`{`+lookupRole+`}`), &q.Props); err != nil {
				t.Error(err)
			}
			if _, err := w.Lookup(t.Context(), q); err != nil {
				t.Error(err)
			}
		})
	}
	asking.Wait()
	if calls := w.actions(); len(calls) != 2+8 {
		t.Errorf("called were %v", calls)
	}
}

func TestPluginsAreRefused(t *testing.T) {
	got, err := New(Options{}).Lookup(t.Context(), lookup.Query{Kind: "plugin", Props: map[string]any{"pluginName": "vault"}})
	wantError(t, got, err, "vault", "can't be loaded")
}
