//go:build emulators

package leastprivilege

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// handlerFunction is the function that handles the custom resources of this suite's apps.
const handlerFunction = "arn:aws:lambda:" + region + ":" + account + ":function:handler"

// handler simulates the Lambda function that handles custom resources. It uploads its response to a presigned URL. The test therefore
// records the upload as a call by whoever signed that URL.
type handler struct{ w *world }

// secretResource is the logical ID of the resource for which the handler responds with a secret.
const secretResource = "Token"

func (h handler) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Method == http.MethodGet {
		return httpResponse(req, http.StatusOK, `{"State":"Active","LastUpdateStatus":"Successful"}`), nil
	}
	var event struct{ RequestType, RequestId, ResponseURL, StackId, LogicalResourceId string }
	if err := json.NewDecoder(req.Body).Decode(&event); err != nil {
		return nil, err
	}
	if event.ResponseURL == "" {
		return httpResponse(req, http.StatusOK, "null"), nil // an event without a response URL comes from a rollout's smoke test
	}
	response := map[string]any{
		"Status": "SUCCESS", "RequestId": event.RequestId, "StackId": event.StackId, "LogicalResourceId": event.LogicalResourceId, "PhysicalResourceId": "thing",
	}
	if event.LogicalResourceId == secretResource {
		response["NoEcho"], response["Data"] = true, map[string]string{"Token": "battery-staple"}
	}
	body, err := json.Marshal(response)
	if err != nil {
		return nil, err
	}
	put, err := http.NewRequestWithContext(req.Context(), http.MethodPut, event.ResponseURL, strings.NewReader(string(body)))
	if err != nil {
		return nil, err
	}
	put.Header.Set("Content-Type", "")
	said, err := h.w.recorder.RoundTrip(put)
	if err != nil {
		return nil, err
	}
	defer said.Body.Close()
	if said.StatusCode != http.StatusOK {
		failed := httpResponse(req, http.StatusOK, fmt.Sprintf(`{"errorType":"Error","errorMessage":"the response is answered with %d"}`, said.StatusCode))
		failed.Header.Set("X-Amz-Function-Error", "Unhandled")
		return failed, nil
	}
	return httpResponse(req, http.StatusOK, "null"), nil
}

func httpResponse(req *http.Request, status int, body string) *http.Response {
	return &http.Response{
		StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: req, ProtoMajor: 1, ProtoMinor: 1,
	}
}

// byHeader moves the signature of a presigned request from the URL into the Authorization header. The emulator would reject a signature in
// the URL, because it does not know this suite's credentials. It does not verify signatures in headers.
func byHeader(req *http.Request) *http.Request {
	query := req.URL.Query()
	if !query.Has("X-Amz-Signature") {
		return req
	}
	req = req.Clone(req.Context())
	req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+query.Get("X-Amz-Credential")+", SignedHeaders=host, Signature="+query.Get("X-Amz-Signature"))
	for name := range query {
		if strings.HasPrefix(name, "X-Amz-") {
			query.Del(name)
		}
	}
	req.URL.RawQuery = query.Encode()
	return req
}

// sessionOf returns an AssumeRole response with the given access key, valid for an hour.
func sessionOf(key string) string {
	return `<AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult><Credentials><AccessKeyId>` + key +
		`</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken><Expiration>` +
		time.Now().Add(time.Hour).UTC().Format(time.RFC3339) + `</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`
}
