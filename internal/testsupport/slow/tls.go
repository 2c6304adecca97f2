package slow

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
)

// ServeTLS serves an account on the loopback interface with TLS, and offers HTTP/2 as Lambda's endpoints do (restatedev/restate#5255).
// It also returns the server's certificate in the form that AWS_CA_BUNDLE names. The caller closes the server.
//
// An open connection keeps virtual time from advancing, so the client must run in real time.
func ServeTLS(account http.Handler) (server *httptest.Server, certificate []byte) {
	server = httptest.NewUnstartedServer(account)
	server.EnableHTTP2 = true
	server.StartTLS()
	return server, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}
