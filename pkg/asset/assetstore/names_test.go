package assetstore

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/asset"
)

func TestTheAdviceNamesACommandThatCreatesTheTarget(t *testing.T) {
	const account, region = "111122223333", "eu-west-1"
	for _, c := range []struct {
		bucket, repository string
		redirected         bool
		want               string
	}{
		{"cdk-hnb659fds-assets-111122223333-eu-west-1", "", true, "`slipway bootstrap --direct --assets --region eu-west-1`"},
		{"cdkd-assets-111122223333-eu-west-1", "", false, "`slipway bootstrap --direct --assets --region eu-west-1`"},
		{"cdk-hnb659fds-assets-111122223333-eu-west-1", "", false, "`slipway onboard --assets-only --region eu-west-1` with credentials of account 111122223333"},
		{"", "cdk-team1-container-assets-111122223333-eu-west-1", false, "`slipway onboard --assets-only --region eu-west-1 --qualifier team1`"},
		{"cdk-hnb659fds-assets-999999999999-eu-west-1", "", true, "Create the bucket cdk-hnb659fds-assets-999999999999-eu-west-1"},
		{"", "my-images", true, "Create the repository my-images"},
	} {
		target := asset.Target{Account: account, Region: region, Bucket: c.bucket, Repository: c.repository}
		if got := HowToCreate(target, c.redirected).Plain; !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", target, got, c.want)
		}
	}
}
