package requestlog

import (
	"fmt"
	"strconv"
	"strings"
)

// Request describes a request to AWS and its response. It has no parameter, name or message.
type Request struct {
	// Service and Operation are named as in the AWS SDK, such as "CloudWatch Logs" and "PutRetentionPolicy".
	Service   string `json:"service"`
	Operation string `json:"operation"`
	// Status is the HTTP status, or 0 if there was no response.
	Status int `json:"status,omitempty"`
	// Code is the error code, if the request has failed.
	Code       string `json:"code,omitempty"`
	RequestID  string `json:"requestId,omitempty"`
	DurationMs int64  `json:"durationMs"`
	// Repeats counts the requests directly before this one that had the same operation, status and code. They are not listed.
	Repeats int `json:"repeats,omitempty"`
}

// Call returns the service and the operation, as runlog.OpError.Call has them.
func (r Request) Call() string { return r.Service + " " + r.Operation }

// String returns the request as one line: "Lambda CreateFunction: 400 InvalidParameterValueException, 212 ms, request 4f1c…".
func (r Request) String() string {
	outcome := r.Code
	if r.Status != 0 {
		outcome = strings.TrimSpace(strconv.Itoa(r.Status) + " " + r.Code)
	}
	line := fmt.Sprintf("%s: %s, %d ms", r.Call(), outcome, r.DurationMs)
	if r.RequestID != "" {
		line += ", request " + r.RequestID
	}
	if r.Repeats > 0 {
		line += fmt.Sprintf(" (%d times)", r.Repeats+1)
	}
	return line
}
