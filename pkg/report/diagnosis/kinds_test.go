package diagnosis

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeniedBucketPolicyMayBePublic(t *testing.T) {
	const denied = "User: arn:aws:iam::111122223333:root is not authorized to perform: s3:PutBucketPolicy because "
	for _, c := range []struct {
		call, message      string
		public, permission bool
	}{
		{"S3 PutBucketPolicy", denied + "public policies are blocked by the BlockPublicPolicy block public access setting.", true, false},
		{"S3 PutBucketPolicy", "Access Denied", true, true},
		{"S3 PutBucketPolicy", denied + "no identity-based policy allows the s3:PutBucketPolicy action", false, true},
		{"S3 PutBucketPolicy", denied + "no service control policy allows the s3:PutBucketPolicy action", false, true},
		{"S3 CreateBucket", "Access Denied", false, true},
	} {
		e := runlog.OpError{Kind: provider.KindAccessDenied, Call: c.call, Message: c.message}
		advice := denial(e).advice
		public := strings.Contains(advice, "Block Public Access")
		permission := strings.Contains(strings.ToLower(advice), "allow ")
		if public != c.public || permission != c.permission || Denied(e) != c.permission {
			t.Errorf("%s: %s: the advice is %q, and Denied is %t", c.call, c.message, advice, Denied(e))
		}
	}
}

func TestAReplacementWhoseNameIsTakenNeedsAnotherName(t *testing.T) {
	op := &timeline.Op{PlannedOp: runlog.PlannedOp{Action: "replace"}, Error: &runlog.OpError{Kind: provider.KindAlreadyExists}}
	if got := (Reader{}).explain(&timeline.Run{}, op).advice; got != "Choose another name." {
		t.Errorf("the advice is %q", got)
	}
}
