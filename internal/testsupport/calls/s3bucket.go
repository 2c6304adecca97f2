package calls

// bucketSettings maps bucket-level requests to IAM actions, whose names differ from those of the operations. The key is the method and the
// subresource, which is empty for the bucket itself
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html).
var bucketSettings = map[string]string{
	"PUT ":                  "CreateBucket",
	"DELETE ":               "DeleteBucket",
	"GET policy":            "GetBucketPolicy",
	"PUT policy":            "PutBucketPolicy",
	"GET encryption":        "GetEncryptionConfiguration",
	"PUT encryption":        "PutEncryptionConfiguration",
	"GET versioning":        "GetBucketVersioning",
	"PUT versioning":        "PutBucketVersioning",
	"GET lifecycle":         "GetLifecycleConfiguration",
	"PUT lifecycle":         "PutLifecycleConfiguration",
	"GET publicAccessBlock": "GetBucketPublicAccessBlock",
	"PUT publicAccessBlock": "PutBucketPublicAccessBlock",
}

// setting returns the bucket subresource in the query string, or "" for the bucket itself.
func (q request) setting() string {
	for name := range q.URL.Query() {
		if name != "x-id" { // the SDK adds x-id, which holds the operation's name
			return name
		}
	}
	return ""
}
