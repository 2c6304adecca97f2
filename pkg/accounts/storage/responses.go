package storage

import "github.com/slipway-cdk/slipway/pkg/store/layout"

// ResponseBucketName returns the name of the bucket that receives the responses of custom resources in a region. account owns the state
// bucket. The state bucket's own region has no such bucket.
func ResponseBucketName(account, region string) string {
	return "slipway-responses-" + account + "-" + region
}

// ResponseBucket returns the configuration of the bucket that ResponseBucketName names. A run deletes each response that it has recorded,
// so only the responses that arrive too late expire.
func ResponseBucket(account, region string) Bucket {
	return Bucket{Name: ResponseBucketName(account, region), Region: region, Account: account, Expires: []string{layout.ResponsesPrefix}, Days: 90}
}
