// Package awsemulator finds AWS Emulator (https://github.com/aws/aws-emulator) on this machine, and confines a process to it.
package awsemulator

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// DefaultURL is where the emulator listens unless it is given another port.
const DefaultURL = "https://127.0.0.1:9297"

// Emulator is the address of an emulator, and the directory in which it keeps the files of its current run.
type Emulator struct {
	Host, Dir string
}

// At returns the emulator with an address, which must be on this machine. home is the user's home directory.
func At(address, home string) (Emulator, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return Emulator{}, errors.New("it must have the form " + DefaultURL)
	}

	host := u.Hostname()
	if strings.EqualFold(host, "localhost") {
		host = "127.0.0.1"
	}
	if ip, err := netip.ParseAddr(host); err != nil || !ip.IsLoopback() {
		return Emulator{}, errors.New("its host must be 127.0.0.1, ::1 or localhost")
	}

	port := cmp.Or(u.Port(), "443")
	return Emulator{Host: net.JoinHostPort(host, port), Dir: filepath.Join(home, ".aws", "emulator", port)}, nil
}

// URL returns the emulator's endpoint.
func (e Emulator) URL() string { return "https://" + e.Host }

func (e Emulator) certificate() string { return filepath.Join(e.Dir, "ca.pem") }

func (e Emulator) keys() string { return filepath.Join(e.Dir, "emulator_credentials") }

// Transport returns an HTTP transport that trusts only the emulator's certificate, and uses no proxy.
func (e Emulator) Transport() (*http.Transport, error) {
	pem, err := os.ReadFile(e.certificate())
	if err != nil {
		return nil, err
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}, nil
}

// Check returns an error unless the emulator has written its files, and responds with the certificate that is among them.
func (e Emulator) Check(ctx context.Context) error {
	if _, err := os.Stat(e.keys()); err != nil {
		return err
	}
	transport, err := e.Transport()
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, e.URL()+"/__admin/health", http.NoBody)
	if err != nil {
		return err
	}
	resp, err := (&http.Client{Transport: transport, Timeout: 5 * time.Second}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("its health check responds with %s", resp.Status)
	}
	return nil
}

// Variables returns the environment variables that point every SDK of AWS at the emulator.
func (e Emulator) Variables() map[string]string {
	return map[string]string{
		"AWS_ENDPOINT_URL":            e.URL(),
		"AWS_SHARED_CREDENTIALS_FILE": e.keys(),
		"AWS_CONFIG_FILE":             filepath.Join(e.Dir, "config"),
		"AWS_CA_BUNDLE":               e.certificate(),
		"AWS_EC2_METADATA_DISABLED":   "true",
	}
}

// Confine replaces this process's variables for AWS with Variables, so that its children have no real credentials either. It keeps the
// region, and returns the sorted names of the variables that it has removed.
func (e Emulator) Confine() (removed []string, err error) {
	own := e.Variables()
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, "AWS_") || name == "AWS_REGION" || name == "AWS_DEFAULT_REGION" || own[name] == value {
			continue
		}
		removed = append(removed, name)
		err = errors.Join(err, os.Unsetenv(name))
	}

	for name, value := range own {
		err = errors.Join(err, os.Setenv(name, value))
	}
	slices.Sort(removed)
	return removed, err
}

// Guard is an API option that stops each request for another host. It also stops the login to ECR, because the push that would follow
// goes to the registry's name in AWS.
func (e Emulator) Guard(stack *middleware.Stack) error {
	guard := func(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (middleware.FinalizeOutput, middleware.Metadata, error) {
		var reason string
		switch req, _ := in.Request.(*smithyhttp.Request); {
		case req == nil || req.URL.Host != e.Host:
			reason = "requests to other hosts than " + e.Host + " are not supported with --aws-emulator"
		case awsmiddleware.GetServiceID(ctx) == "ECR" && awsmiddleware.GetOperationName(ctx) == "GetAuthorizationToken":
			reason = "image assets are not supported with --aws-emulator, because the emulator runs no containers"
		default:
			return next.HandleFinalize(ctx, in)
		}
		return middleware.FinalizeOutput{}, middleware.Metadata{}, &smithy.GenericAPIError{Code: "NotSupported", Message: reason}
	}
	return stack.Finalize.Add(middleware.FinalizeMiddlewareFunc("OnlyTheEmulator", guard), middleware.After)
}
