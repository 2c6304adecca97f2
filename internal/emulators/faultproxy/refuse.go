package faultproxy

import (
	"net/http"
	"strings"
)

// Refuse responds to an AWS request with a client error, in the wire protocol of the requested service.
func Refuse(w http.ResponseWriter, r *http.Request, body []byte, status int, code, message string) {
	identifyCall(r, body).writeError(w, refusal{code, status}, message)
}

// Deny responds with the requested service's access denied error.
func Deny(w http.ResponseWriter, r *http.Request, body []byte, message string) {
	s := identifyCall(r, body)
	s.writeError(w, s.denial(), message)
}

// denials has the access denied errors that differ from the default of the service's protocol. SQS and CloudWatch have moved to newer
// protocols, but still return the error code and status of the Query protocol.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/CommonErrors.html
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/CommonErrors.html
// https://docs.aws.amazon.com/sns/latest/api/API_Publish.html#API_Publish_Errors
var denials = map[string]refusal{
	"sqs":        {"AccessDenied", http.StatusForbidden},
	"monitoring": {"AccessDenied", http.StatusForbidden},
	"sns":        {"AuthorizationError", http.StatusForbidden},
}

// denial returns the service's access denied error, which depends on its protocol. AWS JSON services, such as DynamoDB and Step Functions,
// use status 400. https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Programming.Errors.html
// https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
func (s apiCall) denial() refusal {
	if r, ok := denials[s.service]; ok {
		return r
	}
	switch s.protocol {
	case awsJSON, cbor:
		return refusal{"AccessDeniedException", http.StatusBadRequest}
	case restJSON:
		return refusal{"AccessDeniedException", http.StatusForbidden}
	case ec2Query:
		return refusal{"UnauthorizedOperation", http.StatusForbidden}
	}
	return refusal{"AccessDenied", http.StatusForbidden}
}

// identifyCall identifies the service of a request, including a presigned one.
func identifyCall(r *http.Request, body []byte) apiCall {
	header := r.Header
	if credential := r.URL.Query().Get("X-Amz-Credential"); credential != "" && !strings.Contains(header.Get("Authorization"), "Credential=") {
		header = header.Clone()
		header.Set("Authorization", "Credential="+credential)
	}
	return apiCallOf(delivery{method: r.Method, uri: r.URL.RequestURI(), host: r.Host, header: header, body: body})
}
