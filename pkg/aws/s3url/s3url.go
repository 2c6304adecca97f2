// Package s3url finds the bucket and the key in the URL of an S3 object.
package s3url

import (
	"net/url"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Object is what a URL names. Each of its strings is empty if the URL does not have it.
type Object struct {
	URL                 *url.URL
	Bucket, Key, Region string
}

// endpoint matches the host names of S3 endpoints. It captures the bucket and the region if the host name contains them.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/VirtualHosting.html
var endpoint = lazy.Regexp(`^(?:([a-z0-9.-]+)\.)?s3(?:\.dualstack)?(?:[.-]([a-z]{2,4}(?:-[a-z]+)+-\d+))?\.amazonaws\.com(?:\.cn)?$`)

// Parse returns false unless the address is an https URL of S3.
func Parse(address string) (Object, bool) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.User != nil {
		return Object{}, false
	}
	host := endpoint().FindStringSubmatch(strings.ToLower(u.Host))
	if host == nil {
		return Object{}, false
	}
	o := Object{URL: u, Bucket: host[1], Key: strings.TrimPrefix(u.Path, "/"), Region: host[2]}
	if o.Bucket == "" {
		o.Bucket, o.Key, _ = strings.Cut(o.Key, "/")
	}
	return o, true
}
