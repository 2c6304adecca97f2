package accounts

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

const (
	stateOwner   = "111111111111"
	storageOwner = "222222222222"
)

// signedRequests is an S3 that accepts everything, and an STS. It lists each request to S3 as "ACCESS_KEY REGION METHOD PATH".
type signedRequests []string

// requestsMu guards every signedRequests.
var requestsMu sync.Mutex

var signer = regexp.MustCompile(`Credential=([^/]+)/[0-9]+/([^/]+)/`)

func (s *signedRequests) Do(r *http.Request) (*http.Response, error) {
	m := signer.FindStringSubmatch(r.Header.Get("Authorization"))
	w := httptest.NewRecorder()
	if r.Method == http.MethodPost {
		fmt.Fprintf(w, "<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%s</Account></GetCallerIdentityResult></GetCallerIdentityResponse>", m[1])
		return w.Result(), nil
	}
	requestsMu.Lock()
	defer requestsMu.Unlock()
	*s = append(*s, strings.Join([]string{m[1], m[2], r.Method, r.URL.Path}, " "))
	w.Header().Set("X-Amz-Bucket-Region", "ap-south-1")
	return w.Result(), nil
}

// accounts returns the Accounts of stateOwner, with a profile for storageOwner. An access key is the ID of its account.
func (s *signedRequests) accounts() *Accounts {
	config := func(account string) aws.Config {
		keys := credentials.StaticCredentialsProvider{Value: aws.Credentials{AccessKeyID: account, SecretAccessKey: "secret", AccountID: account}}
		return aws.Config{Region: "eu-west-1", Credentials: keys, HTTPClient: s, BaseEndpoint: new("http://s3.invalid")}
	}
	profile := &Profile{Name: "other", Load: func(context.Context, string) (aws.Config, error) { return config(storageOwner), nil }}
	return &Accounts{Base: config(stateOwner), Own: stateOwner, Direct: true, Profiles: map[string]*Profile{storageOwner: profile}}
}

func TestWhereADeployRegistersItsStateBucket(t *testing.T) {
	const suffix = "assets-${AWS::AccountId}-${AWS::Region}"
	for name, c := range map[string]struct {
		account string
		to      assembly.Destination
		// region is that of the asset bucket which gets the registration, or "" if none does.
		region string
	}{
		"a file":                        {stateOwner, assembly.Destination{Bucket: "cdkd-" + suffix, Key: "k"}, "eu-west-1"},
		"an image":                      {stateOwner, assembly.Destination{Repository: "cdkd-container-" + suffix, Tag: "t"}, "eu-west-1"},
		"another region":                {stateOwner, assembly.Destination{Bucket: "cdkd-assets-${AWS::AccountId}-us-east-2", Key: "k"}, "us-east-2"},
		"another account":               {storageOwner, assembly.Destination{Repository: "cdkd-container-" + suffix, Tag: "t"}, "eu-west-1"},
		"the storage of cdk bootstrap":  {stateOwner, assembly.Destination{Bucket: "cdk-hnb659fds-" + suffix, Key: "k"}, ""},
		"the storage of onboard":        {storageOwner, assembly.Destination{Bucket: "cdk-slipway-" + suffix, Key: "k"}, ""},
		"a repository of the app's own": {stateOwner, assembly.Destination{Repository: "images", Tag: "t"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var got signedRequests
			r := &Registrar{Storage: NewAssetStorage(got.accounts(), true), StateBucket: func(context.Context) (statebucket.Found, error) {
				return statebucket.Found{Name: "state", Region: "eu-north-1"}, nil
			}}
			a := request.Asset{Asset: assembly.Asset{Destinations: []assembly.Destination{c.to}}}
			for _, id := range []string{"first", "first", "second"} {
				ctx := acting.With(t.Context(), acting.Acting{RunID: id})
				if warnings := r.Register(ctx, a, asset.Env{Account: c.account, Region: "eu-west-1"}); len(warnings) > 0 {
					t.Fatal(warnings)
				}
			}
			var want []string
			if c.region != "" {
				object := "cdkd-assets-" + c.account + "-" + c.region + "/_slipway/state-buckets/" + stateOwner + "/state"
				want = slices.Repeat([]string{c.account + " " + c.region + " PUT /" + object}, 2)
				pin := stateOwner + " eu-north-1 PUT /state/slipway/registered/cdkd-assets-" + c.account + "-" + c.region + "/rollback-journal.json"
				want = append(want, pin, pin)
				call := iampolicy.Call{Action: "s3:PutObject", Resource: "arn:aws:s3:::" + object, Context: map[string][]string{"aws:ResourceAccount": {c.account}}}
				if decision, err := iampolicy.Evaluate(call, executionrole.BasePolicy("aws", c.account)); err != nil || !decision.Allowed {
					t.Errorf("an execution role may not write %s: %v", object, err)
				}
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("two runs send %q, want %q", got, want)
			}
		})
	}
}

func TestAStateBucketIsReadInItsRegionWithTheCredentialsOfItsAccount(t *testing.T) {
	for account, reader := range map[string]string{stateOwner: stateOwner, storageOwner: storageOwner, "333333333333": stateOwner} {
		var got signedRequests
		b := unused.StateBucket{Name: "state", Account: account}
		got.accounts().openStateBucket(t.Context(), &b)
		if b.Objects == nil {
			t.Fatalf("the bucket of %s is not opened: %+v", account, b)
		}
		if _, err := b.Objects.Get(t.Context(), "key"); err != nil {
			t.Fatal(err)
		}
		if want := reader + " ap-south-1 GET /state/key"; !slices.Contains(got, want) {
			t.Errorf("the requests for %s are %q, want %q", account, got, want)
		}
	}
}
