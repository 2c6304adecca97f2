package faultproxy

import "net/http"

// Name returns the service and operation of an AWS request. For a REST request, the operation is the method and path.
func Name(r *http.Request, body []byte) (service, operation string) {
	s := identifyCall(r, body)
	return s.service, s.operation
}
