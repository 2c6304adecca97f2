package s3bucket

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestABucketIsEmptiedOnlyWhileItHasTheAutoDeleteTag(t *testing.T) {
	for liveTag, want := range map[string]string{
		autoDelete: "DeleteBucket GetBucketTagging ListObjectVersions DeleteObjects DeleteBucket",
		"other":    "DeleteBucket GetBucketTagging",
	} {
		var calls []string
		empty := false
		p := sdktest.Provider(t, Service(), "AWS::S3::Bucket", clocktest.NewFake(time.Unix(0, 0)), func(r *http.Request, _ string) (int, string) {
			call := awsmiddleware.GetOperationName(r.Context())
			calls = append(calls, call)
			switch {
			case call == "GetBucketTagging":
				return http.StatusOK, "<Tagging><TagSet><Tag><Key>" + liveTag + "</Key><Value>true</Value></Tag></TagSet></Tagging>"
			case call == "ListObjectVersions":
				return http.StatusOK, "<ListVersionsResult><Version><Key>k</Key></Version></ListVersionsResult>"
			case call == "DeleteObjects":
				empty = true
				return http.StatusOK, "<DeleteResult></DeleteResult>"
			case !empty:
				return http.StatusConflict, "<Error><Code>BucketNotEmpty</Code></Error>"
			}
			return http.StatusNoContent, ""
		})
		_, err := p.Delete(t.Context(), provider.Request{
			Type: "AWS::S3::Bucket", PhysicalID: "bucket", Previous: sdktest.Object(`{"Tags": [{"Key": "` + autoDelete + `", "Value": "true"}]}`),
		})
		if got := strings.Join(calls, " "); got != want || (err == nil) != empty {
			t.Errorf("with the tag %s the calls are %s, want %s: %v", liveTag, got, want, err)
		}
		if failure, failed := errors.AsType[*provider.Error](err); failed && (provider.Retryable(failure) || !strings.Contains(failure.Message, "empty the bucket")) {
			t.Errorf("got %+v, want a permanent error with advice", failure)
		}
	}
}
