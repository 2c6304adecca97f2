package bootstrap

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
)

// makeStateBucket sets up a state bucket, which may already exist. The callback can intercept any request, and returns true if it has
// written a response.
func makeStateBucket(t *testing.T, exists bool, answer func(http.ResponseWriter, *http.Request) bool) error {
	world := &unconfiguredS3{buckets: map[string]bool{"state": exists}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !answer(w, r) {
			world.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	cfg := aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("key", "secret", "")}
	_, err := setUp(t, cfg, storage.StateBucket("state", "eu-west-1", "111122223333", ""))
	return err
}

func TestLifecycleRulesCoverOnlySlipwaysPrefixes(t *testing.T) {
	const (
		released = `<Rule><ID>slipway-overwritten</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>
			<NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></NoncurrentVersionExpiration>
			<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>`
		other = `<Rule><ID>logs</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter><Expiration><Days>3</Days></Expiration></Rule>`
		runs  = " slipway/log/ slipway/runs/"
	)
	for name, c := range map[string]struct {
		exists      bool
		rules, want string
	}{
		"a new bucket":           {false, "", "slipway/ custom-resource-responses/ cdkd/" + runs},
		"a shared bucket":        {true, "", "slipway/ custom-resource-responses/" + runs},
		"the rule of 0.3.0":      {true, other + released, "logs/ slipway/ custom-resource-responses/ cdkd/"},
		"that rule, edited":      {true, strings.Replace(released, "90", "400", 1), ""},
		"rules of somebody else": {true, other, "logs/ slipway/ custom-resource-responses/" + runs},
	} {
		var written []string
		err := makeStateBucket(t, c.exists, func(w http.ResponseWriter, r *http.Request) bool {
			switch {
			case !r.URL.Query().Has("lifecycle"):
			case r.Method == http.MethodPut:
				body, _ := io.ReadAll(r.Body)
				for _, m := range regexp.MustCompile(`<Prefix>(.*?)</Prefix>`).FindAllStringSubmatch(string(body), -1) {
					written = append(written, m[1])
				}
			case c.rules != "":
				_, _ = io.WriteString(w, "<LifecycleConfiguration>"+c.rules+"</LifecycleConfiguration>")
				return true
			}
			return false
		})
		if got := strings.Join(written, " "); got != c.want || err != nil {
			t.Errorf("%s gets rules for %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestALockedPublicAccessBlockIsAcceptedIfItBlocksEverything(t *testing.T) {
	const most = "<BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>true</IgnorePublicAcls><BlockPublicPolicy>true</BlockPublicPolicy>"
	const all = most + "<RestrictPublicBuckets>true</RestrictPublicBuckets>"
	for _, c := range []struct {
		exists   bool
		settings string
		accepted bool
	}{{false, all, true}, {true, all, true}, {true, most, false}} {
		err := makeStateBucket(t, c.exists, func(w http.ResponseWriter, r *http.Request) bool {
			switch {
			case !r.URL.Query().Has("publicAccessBlock"):
				return false
			case r.Method == http.MethodPut:
				w.WriteHeader(http.StatusForbidden)
				_, _ = io.WriteString(w, "<Error><Code>AccessDenied</Code></Error>")
			default:
				_, _ = io.WriteString(w, "<PublicAccessBlockConfiguration>"+c.settings+"</PublicAccessBlockConfiguration>")
			}
			return true
		})
		if (err == nil) != c.accepted {
			t.Errorf("%+v: got the error %v, want success: %t", c, err, c.accepted)
		}
	}
}
