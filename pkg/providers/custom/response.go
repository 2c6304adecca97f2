package custom

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Limits of a response (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-responses.html).
const (
	maxResponse   = 4096 // the maximum size of the whole response, in bytes
	maxPhysicalID = 1024 // the maximum length of the physical ID, in bytes
)

// response is the JSON document that a handler uploads.
type response struct {
	Status             string         `json:"Status"`
	Reason             string         `json:"Reason"`
	StackID            string         `json:"StackId"`
	RequestID          string         `json:"RequestId"`
	LogicalResourceID  string         `json:"LogicalResourceId"`
	PhysicalResourceID string         `json:"PhysicalResourceId"`
	NoEcho             bool           `json:"NoEcho"`
	Data               map[string]any `json:"Data"`
}

const (
	statusSuccess = "SUCCESS"
	statusFailed  = "FAILED"
)

func unusable(format string, args ...any) *provider.Error {
	return &provider.Error{Kind: provider.KindFailed, Code: "InvalidResponse", Message: "the handler's response can't be used: " + fmt.Sprintf(format, args...)}
}

// parseResponse decodes an uploaded response. Its errors don't quote the body, because somebody other than the handler may have uploaded
// it.
func parseResponse(body []byte) (response, error) {
	if len(body) > maxResponse {
		return response{}, unusable("it has %d bytes, more than %d", len(body), maxResponse)
	}
	var r response
	if err := format.Unmarshal(body, &r); err != nil {
		return response{}, unusable("it is not a JSON object of the documented form")
	}
	return r, nil
}

// belongsTo checks that a response matches the request and is complete.
func (r response) belongsTo(req provider.Request, requestType string) error {
	switch {
	case r.RequestID != RequestID(req.Token):
		return unusable("its RequestId is not that of the request")
	case r.StackID != stackID(req):
		return unusable("its StackId is not that of the request")
	case r.LogicalResourceID != req.LogicalID:
		return unusable("its LogicalResourceId is not that of the request")
	}
	return r.complete(requestType)
}

// complete checks the fields that every response needs.
func (r response) complete(requestType string) error {
	switch {
	case r.Status != statusSuccess && r.Status != statusFailed:
		return unusable("its Status is neither SUCCESS nor FAILED")
	case r.Status == statusSuccess && requestType != requestDelete && r.PhysicalResourceID == "":
		return unusable("it has no PhysicalResourceId")
	case len(r.PhysicalResourceID) > maxPhysicalID || !utf8.ValidString(r.PhysicalResourceID):
		return unusable("its PhysicalResourceId is longer than %d bytes, or no text", maxPhysicalID)
	}
	return nil
}

// progress converts a handler's response to the result of the create, update or delete. A FAILED response becomes an error.
func (r response) progress(req provider.Request, requestType string) (provider.Progress, error) {
	if r.Status == statusFailed && !r.foundNothingToEmpty(req, requestType) {
		reason := cmp.Or(r.Reason, "the handler gives no reason; see its log")
		failure := &provider.Error{Kind: provider.KindFailed, Code: provider.CodeHandlerFailed, Message: reason}
		if resourcetype.Of(req.Type).IdempotentHandler && strings.Contains(reason, "Rate exceeded") {
			failure.Kind = provider.KindThrottled // Many of these handlers run at once (aws/aws-cdk#26858).
		}
		if requestType == requestCreate {
			// The engine uses this ID to delete whatever the failed create left behind.
			failure.PhysicalID = r.PhysicalResourceID
		}
		return provider.Progress{}, failure
	}
	if requestType == requestDelete {
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	}
	data := r.Data
	if data == nil {
		data = map[string]any{}
	}
	return provider.Progress{Done: true, PhysicalID: r.PhysicalResourceID, Attributes: data, NoEcho: r.NoEcho}, nil
}

// foundNothingToEmpty reports whether the CDK's handler that empties a tagged bucket has failed because the bucket has no tags at all. The
// handler then has nothing to do. Under CloudFormation, a bucket always has tags
// (https://github.com/go-to-k/cdkd/blob/60ce0958/src/provisioning/providers/custom-resource/s3-auto-delete-untagged.ts).
func (r response) foundNothingToEmpty(req provider.Request, requestType string) bool {
	untagged := strings.Contains(r.Reason, "NoSuchTagSet")
	return requestType == requestDelete && untagged && resourcetype.Of(req.Type).EmptiesIfTagged != ""
}
