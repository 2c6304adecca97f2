package lambda

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestOnlyAWriteOfCodeReportsItsDigest(t *testing.T) {
	const first = `{"FunctionName": "f", "Role": "r", "Code": {"S3Bucket": "b", "S3Key": "one"}}`
	update := func(next string) provider.Request {
		return provider.Request{PhysicalID: "f", Previous: sdktest.Object(first), Properties: sdktest.Object(next)}
	}
	lateReads := func(call, _ string) (int, string) {
		if strings.HasPrefix(call, "GET ") {
			return 200, `{"Configuration": {"FunctionName": "f", "Role": "other", "State": "Active", "CodeSha256": "read"}}`
		}
		return 200, `{"CodeSha256": "written"}`
	}

	for name, c := range map[string]struct {
		request provider.Request
		want    string
	}{
		"a create":      {provider.Request{Properties: sdktest.Object(first)}, "written"},
		"new code":      {update(strings.Replace(first, "one", "two", 1)), "written"},
		"a new setting": {update(strings.Replace(first, `"r"`, `"other"`, 1)), ""},
	} {
		c.request.Type = "AWS::Lambda::Function"
		progress, err := sdktest.Operation{Types: Service(), Request: c.request, Answer: lateReads}.Follow(t)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if progress.WrittenCode != c.want {
			t.Errorf("%s: the digest is %q, want %q", name, progress.WrittenCode, c.want)
		}
	}
}
