package storage

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
)

// existing is a fake S3 bucket that already exists. Each key is the query parameter that selects a setting, such as "versioning", and the
// value is that setting's content. The value "denied" makes the read fail with an access error.
type existing map[string]string

func (e existing) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, absent := range map[string]string{
		"policy": "NoSuchBucketPolicy", "lifecycle": "NoSuchLifecycleConfiguration", "publicAccessBlock": "NoSuchPublicAccessBlockConfiguration",
		"encryption": "ServerSideEncryptionConfigurationNotFoundError", "versioning": "", "list-type": "",
	} {
		switch {
		case !r.URL.Query().Has(name):
		case r.Method == http.MethodPut:
			body, _ := io.ReadAll(r.Body)
			e[name] = string(body)
		case e[name] == "denied":
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		case e[name] == "" && absent != "":
			http.Error(w, "<Error><Code>"+absent+"</Code></Error>", http.StatusNotFound)
		default:
			fmt.Fprint(w, cmp.Or(e[name], "<Empty/>"))
		}
	}
}

func TestAnExistingBucketKeepsItsOtherSettings(t *testing.T) {
	const deny = `{"Action":"s3:*","Condition":{"StringNotEquals":{"aws:PrincipalAccount":111122223333}},"Effect":"Deny","NotPrincipal":{"AWS":"a"},"Resource":"*"}`
	rule := func(id, prefix string) existing {
		return existing{"lifecycle": "<L><Rule><ID>" + id + "</ID><Status>Enabled</Status><Prefix>" + prefix + "</Prefix><Expiration><Days>90</Days></Expiration></Rule></L>"}
	}
	for name, c := range map[string]struct {
		bucket              existing
		runDays             int32
		setting, has, lacks string
	}{
		"no policy":                     {existing{}, 0, "policy", "state/custom-resource-responses/*", "state/*"},
		"a policy with a Deny":          {existing{"policy": `{"Statement":` + deny + `}`}, 0, "policy", "[" + deny + `,{"Sid":"Slipway`, "DenyExternalAccess"},
		"an unreadable policy":          {existing{"policy": "denied"}, 0, "policy", "denied", "Statement"},
		"only Slipway's objects":        {existing{"list-type": "<L><CommonPrefixes><Prefix>cdkd/</Prefix></CommonPrefixes></L>"}, 0, "publicAccessBlock", "true", "false"},
		"another tool's objects":        {existing{"list-type": "<L><CommonPrefixes><Prefix>site/</Prefix></CommonPrefixes></L>"}, 0, "publicAccessBlock", "", "true"},
		"the permissions of 0.3.0":      {existing{"versioning": "denied", "publicAccessBlock": "denied"}, 0, "versioning", "Enabled", "denied"},
		"the user's expiration of runs": {rule("mine", "slipway/"), 0, "lifecycle", "<ID>mine</ID>", "slipway-runs"},
		"JournalDays=0":                 {rule("slipway-runs-2", "slipway/runs/"), Forever, "lifecycle", "Disabled", "Enabled"},
		"JournalDays=400":               {rule("slipway-runs-2", "slipway/runs/"), 400, "lifecycle", "<Days>400<", "<Days>90<"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(c.bucket)
			defer server.Close()
			cfg := aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
			b := StateBucket("state", "eu-west-1", "111122223333", "")
			b.RunDays = c.runDays
			before := maps.Clone(c.bucket)
			p, err := b.Plan(t.Context(), cfg)
			if err != nil || !maps.Equal(before, c.bucket) {
				t.Fatalf("after the plan, the bucket has %v, %v; want %v", c.bucket, err, before)
			}
			if warnings, err := p.Apply(t.Context()); err != nil || len(warnings) > 0 {
				t.Fatalf("Apply returned warnings %v and error %v, want neither", warnings, err)
			}
			if got := c.bucket[c.setting]; !strings.Contains(got, c.has) || strings.Contains(got, c.lacks) {
				t.Errorf("%s is %s, want %q and not %q", c.setting, got, c.has, c.lacks)
			}
			b.RunDays = 0
			if again, err := b.Plan(t.Context(), cfg); err != nil || len(again.Changes) > 0 {
				t.Errorf("the next plan is %+v, %v; want no changes", again, err)
			}
		})
	}
}
