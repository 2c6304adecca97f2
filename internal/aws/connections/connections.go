// Package connections lets AWS clients share their connections. The SDK gives each client a pool of its own with ten idle connections for
// each host, and a new connection costs two round trips.
package connections

import (
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
)

// idlePerHost is the number of idle connections to keep for each host. It is enough for the concurrent writes of one wave (the resource
// operations that a deploy starts together).
const idlePerHost = 128

// Shared returns an HTTP client whose connection pool is shared by all AWS clients that use it. The result has the same settings as the
// client argument, which may be nil.
func Shared(client aws.HTTPClient) aws.HTTPClient {
	if client == nil {
		client = awshttp.NewBuildableClient()
	}
	buildable, ok := client.(*awshttp.BuildableClient)
	if !ok {
		// The SDK does not copy a custom HTTP client, so all AWS clients already share its connections.
		return client
	}
	return buildable.WithTransportOptions(func(t *http.Transport) {
		t.MaxIdleConnsPerHost = idlePerHost
		t.MaxIdleConns = 4 * idlePerHost
	}).Freeze()
}
