package sandbox

import (
	"context"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
)

// The header names of the two protocols. A request selects the direct API with a dedicated header, and its operation name starts with
// "Sandbox.".
const (
	targetHeader = "X-Amz-Target"
	directHeader = "X-Slipway-Target"
	ccPrefix     = "CloudApiService."
	directPrefix = "Sandbox."
)

// maxBody is the maximum size of a request body, in bytes. It leaves room for a resource's properties (at most 256 KiB) or a custom
// resource event (at most 1 MiB).
const maxBody = 4 << 20

// DefaultRegion is the region to use if the caller's credential scope specifies no region.
const DefaultRegion = "us-east-1"

var (
	scopePattern   = regexp.MustCompile(`Credential=([^/,\s]+)/[0-9]{8}/([a-z0-9-]+)/[a-z0-9-]+/aws4_request`)
	accountPattern = regexp.MustCompile(`^[0-9]{12}$`)
)

// callerOf reads account and region from the credential scope of a SigV4 signature. Signatures aren't checked.
// An access key ID of twelve digits is an account ID.
func callerOf(r *http.Request) Caller {
	c := Caller{DefaultAccount, DefaultRegion}
	m := scopePattern.FindStringSubmatch(r.Header.Get("Authorization"))
	if m == nil {
		return c
	}
	if accountPattern.MatchString(m[1]) {
		c.Account = m[1]
	}
	c.Region = m[2]
	return c
}

// ServeHTTP serves Cloud Control, STS and the direct API.
func (s *Sandbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	requestID := ""
	s.withGenerator(func(m *generator) { requestID, _ = m.builtin("uuid") })
	w.Header().Set("x-amzn-RequestId", requestID)
	if r.Method != http.MethodPost {
		writeError(w, apiError(codeUnknownOperation, "the sandbox accepts only POST requests"))
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if err != nil {
		writeError(w, apiError(codeValidation, "the request body can't be read"))
		return
	}
	if r.Header.Get(schemacache.AssumedHeader) != "" {
		r = r.WithContext(context.WithValue(r.Context(), assumedKey{}, true))
	}
	caller := callerOf(r)
	if target := r.Header.Get(directHeader); target != "" {
		name, ok := strings.CutPrefix(target, directPrefix)
		s.respond(w, "application/json", func() (any, error) {
			if !ok {
				return nil, apiError(codeUnknownOperation, "the direct API's operations begin with %s", directPrefix)
			}
			return s.direct(r.Context(), caller, name, body)
		})
		return
	}
	if target := r.Header.Get(targetHeader); target != "" {
		name, ok := strings.CutPrefix(target, ccPrefix)
		s.respond(w, "application/x-amz-json-1.0", func() (any, error) {
			if !ok {
				return nil, apiError(codeUnknownOperation, "the sandbox serves Cloud Control and STS, not %s", target)
			}
			return s.cloudControl(r.Context(), caller, name, body)
		})
		return
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		s.sts(w, caller, requestID, string(body))
		return
	}
	writeError(w, apiError(codeUnknownOperation, "the request names no operation"))
}

func (s *Sandbox) respond(w http.ResponseWriter, contentType string, call func() (any, error)) {
	out, err := call()
	if err != nil {
		writeError(w, err)
		return
	}
	w.Header().Set("Content-Type", contentType)
	_, _ = io.WriteString(w, encode(out))
}

// writeError writes an error as AWS's JSON protocols do: 400 for rejected requests, 500 for faults of the sandbox itself.
func writeError(w http.ResponseWriter, err error) {
	var r *Refusal
	status := http.StatusBadRequest
	if !errors.As(err, &r) {
		r = &Refusal{codeInternal, err.Error()}
		status = http.StatusInternalServerError
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.Header().Set("x-amzn-ErrorType", r.Code)
	w.WriteHeader(status)
	_, _ = io.WriteString(w, encode(map[string]any{"__type": "com.amazon.cloudapiservice#" + r.Code, "Message": r.Message, "message": r.Message}))
}

// decodeBody decodes the JSON body of a request. Numbers become json.Number.
func decodeBody(body []byte, into any) error {
	if err := format.Unmarshal(body, into); err != nil {
		return apiError("SerializationException", "the request body is not the JSON that the operation takes")
	}
	return nil
}
