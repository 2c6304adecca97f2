package requestlog

import (
	"net/http"
	"strings"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
)

// readVerbs begin the names of the API operations that change no resource. Any other operation counts as a write.
var readVerbs = []string{"AssumeRole", "BatchGet", "Decrypt", "Describe", "Get", "Head", "List"}

// Sent tells the Trail of a request's context, if there is one, that the request may have reached AWS.
func Sent(r *http.Request) {
	if t := trailOf(r.Context()); t != nil && !onlyReads(r) {
		t.written.Store(true)
	}
}

// MayHaveWritten reports whether any try of a write may have reached AWS since Continue.
func (t *Trail) MayHaveWritten() bool { return t.written.Load() }

func onlyReads(r *http.Request) bool {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return true
	}

	operation := awsmiddleware.GetOperationName(r.Context())
	for _, verb := range readVerbs {
		if strings.HasPrefix(operation, verb) {
			return true
		}
	}
	return false
}
