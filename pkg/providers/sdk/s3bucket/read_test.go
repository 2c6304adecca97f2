package s3bucket

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

func TestANewBucketsBaselineHasTheDefaultsThatItsRoleMayRead(t *testing.T) {
	const typeName = "AWS::S3::Bucket"
	defaults := resourcetype.Of(typeName).InitiallySet
	for denied, omitted := range map[string]string{
		"nothing": "", "GetBucketEncryption": "BucketEncryption", "GetBucketOwnershipControls": "OwnershipControls",
		"GetPublicAccessBlock": "PublicAccessBlockConfiguration",
	} {
		t.Run(denied, func(t *testing.T) {
			created := false
			p := sdktest.Provider(t, Service(), typeName, clocktest.NewFake(time.Unix(0, 0)), func(r *http.Request, _ string) (int, string) {
				switch call := awsmiddleware.GetOperationName(r.Context()); {
				case call == "CreateBucket":
					created = true
					return http.StatusOK, ""
				case !created:
					return http.StatusNotFound, "<Error><Code>NoSuchBucket</Code></Error>"
				case call == denied:
					return http.StatusForbidden, "<Error><Code>AccessDenied</Code></Error>"
				}
				return http.StatusOK, `<Any><BlockPublicPolicy>true</BlockPublicPolicy><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership>
					<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></Any>`
			})

			req := provider.Request{Type: typeName, Token: "token", Attempt: 1, Properties: map[string]any{"BucketName": "files"}}
			progress, err := p.Create(t.Context(), req)
			for err == nil && !progress.Done {
				progress, err = p.Poll(t.Context(), req, *progress.Handle)
			}
			if err != nil {
				t.Fatal(err)
			}

			for _, name := range defaults {
				if got := progress.Observed[name]; (got == nil) != (name == omitted) {
					t.Errorf("%s is read as %v", name, got)
				}
				if got := slices.Contains(progress.Unread, name); got != (name == omitted) {
					t.Errorf("%s counts as unread: %t", name, got)
				}
				if got := strings.Contains(progress.Warning, defaultReads[name]); got != (name == omitted) {
					t.Errorf("the warning %q is wrong about %s", progress.Warning, defaultReads[name])
				}
			}
		})
	}
}
