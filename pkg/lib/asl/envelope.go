package asl

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
)

// addResponseMetadata adds the HTTP headers and the request ID to a service's response, as Step Functions does. This metadata counts towards the
// size of a task's result. The length parameter is the size of the response body.
func (v *visit) addResponseMetadata(response map[string]any, length int, headers map[string]string) map[string]any {
	id := v.requestID()
	one := map[string]any{}
	all := map[string]any{}
	set := func(name, value string) {
		one[name] = value
		all[name] = []any{value}
	}
	for name, value := range headers {
		set(name, value)
	}
	set("Connection", "keep-alive")
	set("Content-Length", strconv.Itoa(length))
	set("Date", v.run.e.Clock.Now().UTC().Format(http.TimeFormat))
	set("x-amzn-RequestId", id)
	response["SdkHttpMetadata"] = map[string]any{"AllHttpHeaders": all, "HttpHeaders": one, "HttpStatusCode": json.Number("200")}
	response["SdkResponseMetadata"] = map[string]any{"RequestId": id}
	return response
}

// requestID makes up the request ID for the state's current service call. The ID is a hash of the execution and the call's position in the
// history, so the same execution always gets the same IDs.
func (v *visit) requestID() string {
	h := fmt.Sprintf("%x", v.digest())
	return h[:8] + "-" + h[8:12] + "-4" + h[13:16] + "-a" + h[17:20] + "-" + h[20:32]
}

// traceID returns the X-Amzn-Trace-Id header of the current service call.
func (v *visit) traceID() string {
	h := fmt.Sprintf("%x", v.digest())
	return fmt.Sprintf("root=1-%08x-%s;parent=%s;sampled=0", v.since.Unix(), h[32:56], h[48:])
}

func (v *visit) digest() [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%s#%d", v.run.record.ARN, v.last))
}
