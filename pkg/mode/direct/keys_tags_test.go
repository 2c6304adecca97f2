package direct

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// tagPolicy is a fake SSM that accepts a parameter only if it has the demanded tags, in the form KEY=VALUE.
type tagPolicy struct {
	secret.SSMKeysAPI
	demands  []string
	requests int
}

func (p *tagPolicy) PutParameter(_ context.Context, in *ssm.PutParameterInput, _ ...func(*ssm.Options)) (*ssm.PutParameterOutput, error) {
	p.requests++
	var tags []string
	for _, tag := range in.Tags {
		tags = append(tags, *tag.Key+"="+*tag.Value)
	}
	if !slices.Equal(tags, p.demands) {
		return nil, &smithy.GenericAPIError{Code: "AccessDeniedException"}
	}
	return &ssm.PutParameterOutput{}, nil
}

func TestTheKeyGetsTheTagsOfTheStateBucketIfAPolicyDemandsTags(t *testing.T) {
	const tagged = `<Tagging><TagSet><Tag><Key>aws:cloudformation:stack-name</Key><Value>State</Value></Tag>
		<Tag><Key>team</Key><Value>web</Value></Tag></TagSet></Tagging>`
	for name, c := range map[string]struct {
		demands  []string
		status   int
		tagging  string
		requests int
		created  bool
	}{
		"no policy demands tags":       {nil, http.StatusOK, tagged, 1, true},
		"the bucket has them":          {[]string{"team=web"}, http.StatusOK, tagged, 2, true},
		"the bucket has others":        {[]string{"cost=7"}, http.StatusOK, tagged, 2, false},
		"the bucket has none":          {[]string{"team=web"}, http.StatusNotFound, "<Error><Code>NoSuchTagSet</Code></Error>", 1, false},
		"the role can't read the tags": {[]string{"team=web"}, http.StatusForbidden, "<Error><Code>AccessDenied</Code></Error>", 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.tagging)
			}))
			defer server.Close()
			cfg := aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
			policy := &tagPolicy{demands: c.demands}
			client := keysClient{SSMKeysAPI: policy, s3: s3store.NewClient(cfg, "eu-west-1"), bucket: "state", owner: "111122223333"}
			_, err := client.PutParameter(t.Context(), &ssm.PutParameterInput{})
			if (err == nil) != c.created || policy.requests != c.requests {
				t.Fatalf("got %v after %d requests; want success: %t after %d", err, policy.requests, c.created, c.requests)
			}
			if err != nil && (!awscall.Denied(err) || !strings.Contains(err.Error(), "s3:GetBucketTagging and ssm:AddTagsToResource")) {
				t.Errorf("the error is %v, want the denial and the missing actions", err)
			}
		})
	}
}
