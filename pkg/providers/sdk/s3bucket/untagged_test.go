package s3bucket

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// tagless is a fake S3 for a caller who may create buckets but not tag them. Every read fails with NoSuchBucket, as if the new bucket were
// not visible yet.
type tagless struct{ createBodies []string }

func (s *tagless) respond(r *http.Request, sent string) (int, string) {
	switch {
	case r.Method != http.MethodPut:
		return http.StatusNotFound, "<Error><Code>NoSuchBucket</Code><Message>The specified bucket does not exist</Message></Error>"
	case strings.Contains(sent, "<Tags>"):
		return http.StatusForbidden, `<Error><Code>AccessDenied</Code><Message>User: u is not authorized to perform: s3:TagResource on resource: "arn:aws:s3:::b" because no identity-based policy allows the s3:TagResource action</Message></Error>`
	}
	s.createBodies = append(s.createBodies, sent)
	return http.StatusOK, ""
}

func TestABucketIsCreatedByACallerWhoMayNotTagIt(t *testing.T) {
	for region, want := range map[string]string{"us-east-1": "", "eu-west-1": "<LocationConstraint>eu-west-1</LocationConstraint>"} {
		clk := clocktest.NewFake(time.Unix(0, 0))
		s := &tagless{}
		p := sdktest.Provider(t, Service(), "AWS::S3::Bucket", clk, s.respond)
		req := provider.Request{Type: "AWS::S3::Bucket", LogicalID: "Bucket", Region: region, Token: "t", Operation: "o", Properties: map[string]any{"BucketName": "b"}}
		progress, err := p.Create(t.Context(), req)
		for err == nil && len(s.createBodies) == 0 {
			clk.Advance(progress.RetryAfter)
			progress, err = p.Poll(t.Context(), req, *progress.Handle)
		}
		if err != nil || len(s.createBodies) != 1 || !strings.Contains(s.createBodies[0], want) || want == "" && s.createBodies[0] != "" {
			t.Errorf("%s: made with %q: %v", region, s.createBodies, err)
		}
	}
}
