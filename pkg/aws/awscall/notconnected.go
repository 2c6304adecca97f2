package awscall

// NotConnected is the error code of an operation that has sent nothing, because it got no connection. Its value is stored.
const NotConnected = "NotConnected"

// ConnectError is the error of a request that was not sent: the name of its host was not resolved, the connection or a proxy's CONNECT
// was refused or timed out, or the TLS handshake failed. It says nothing about the earlier tries of the same call.
type ConnectError struct {
	// Host is the endpoint's host, even if the connection to a proxy has failed.
	Host string
	Err  error
}

func (e *ConnectError) Error() string { return "no connection to " + e.Host + ": " + e.Err.Error() }

func (e *ConnectError) Unwrap() error { return e.Err }
