//go:build emulators

package endtoend

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// issuer is a proxy that simulates STS and SSO, and forwards all other requests. When it sees the second CreateQueue request, all the
// credentials that it has issued so far expire.
type issuer struct {
	account string
	next    http.Handler
	// process is the file whose content the credential_process command prints.
	process string

	mu      sync.Mutex
	expired bool
	queues  int
	codes   int
}

// key returns the one temporary access key ID that is currently valid.
func (i *issuer) key() string {
	if i.expired {
		return "ASIASECOND"
	}
	return "ASIAFIRST"
}

func (i *issuer) writeProcess() error {
	return os.WriteFile(i.process, []byte(`{"Version": 1, "AccessKeyId": "`+i.key()+`", "SecretAccessKey": "s", "SessionToken": "t"}`), 0o600)
}

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	s, _ := calls.SignatureOf(r)
	if !i.respond(w, r, body, s.AccessKey) {
		r.Header.Set("Authorization", strings.Replace(r.Header.Get("Authorization"), s.AccessKey, i.account, 1))
		r.Header.Del("X-Amz-Security-Token")
		i.next.ServeHTTP(w, r)
	}
}

// respond handles a request, or returns false if the request should be forwarded to the emulator.
func (i *issuer) respond(w http.ResponseWriter, r *http.Request, body []byte, signer string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateQueue") {
		i.queues++
		i.expired = i.queues >= 2
		_ = i.writeProcess() // The error can be ignored, because a failed write makes the deploy fail.
	}
	form, _ := url.ParseQuery(string(body))
	action := form.Get("Action")
	ends := time.Now().Add(time.Hour).UTC()
	issue := func(key string) {
		fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
			<SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`, action, key, ends.Format(time.RFC3339))
	}
	switch {
	case strings.HasPrefix(signer, "ASIA") && signer != i.key():
		faultproxy.Refuse(w, r, body, http.StatusBadRequest, "ExpiredToken", "The provided token has expired.")
	case action == "GetSessionToken" && form.Get("TokenCode") == "123456":
		i.codes++
		issue("WITHMFA")
	case strings.HasSuffix(form.Get("RoleArn"), "/mfa") && (signer != "WITHMFA" || i.codes != 1):
		faultproxy.Deny(w, r, body, "the role needs MFA")
	case strings.HasPrefix(action, "AssumeRole"):
		issue(i.key())
	case r.URL.Query().Get("role_name") == "Ending" && i.expired:
		w.Header().Set("X-Amzn-Errortype", "UnauthorizedException")
		http.Error(w, `{"message": "Session token not found or invalid"}`, http.StatusUnauthorized)
	case r.URL.Path == "/federation/credentials":
		fmt.Fprintf(w, `{"roleCredentials": {"accessKeyId": %q, "secretAccessKey": "s", "sessionToken": "t", "expiration": %d}}`, i.key(), ends.UnixMilli())
	default:
		return false
	}
	return true
}

const profiles = `[profile user]
aws_access_key_id = AKIAUSER
aws_secret_access_key = s
[profile temporary]
aws_access_key_id = ASIAFIRST
aws_secret_access_key = s
[profile role]
source_profile = user
role_arn = arn:aws:iam::111122223333:role/first
[profile chain]
source_profile = role
role_arn = arn:aws:iam::111122223333:role/second
[profile mfa]
source_profile = user
role_arn = arn:aws:iam::111122223333:role/mfa
mfa_serial = arn:aws:iam::111122223333:mfa/device
[profile process]
credential_process = cat process.json
[profile web]
web_identity_token_file = token
role_arn = arn:aws:iam::111122223333:role/web
[sso-session company]
sso_start_url = https://example.invalid
sso_region = us-east-1
[profile sso]
sso_session = company
sso_account_id = 111122223333
sso_role_name = Deployer
[profile ending]
sso_session = company
sso_account_id = 111122223333
sso_role_name = Ending
`

// typeCode is a Python script that runs a program in a pseudo-terminal and types one MFA code into that terminal.
const typeCode = `import os, sys
keys, terminal = os.openpty()
os.write(keys, b"123456\n")
os.set_inheritable(keys, True)
os.dup2(terminal, 0)
os.execv(sys.argv[1], sys.argv[1:])`

// TestCredentialsExpireDuringADeploy tries each kind of profile in a locked-down account.
func TestCredentialsExpireDuringADeploy(t *testing.T) {
	c := newLockedDownAccount(t, "slipway")
	c.admin.must(t, "bootstrap", "--bucket-only", "--assets", costCenter, "--yes")
	target, err := url.Parse(requireEnv(t, bridgeVariable))
	c.ok(nil, err)
	for profile, renewable := range map[string]bool{"chain": true, "mfa": true, "process": true, "web": true, "sso": true, "ending": false, "temporary": false} {
		t.Run(profile, func(t *testing.T) {
			home := testfiles.Dir(t, map[string]string{
				".aws/config": strings.ReplaceAll(profiles, "111122223333", c.id), "token": "made-up",
				fmt.Sprintf(".aws/sso/cache/%x.json", sha1.Sum([]byte("company"))): `{"accessToken": "made-up", "expiresAt": "2999-01-01T00:00:00Z"}`,
			})
			proxy := httputil.NewSingleHostReverseProxy(target)
			proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
			i := &issuer{account: c.id, next: proxy, process: filepath.Join(home, "process.json")}
			if err := i.writeProcess(); err != nil {
				t.Fatal(err)
			}
			front := httptest.NewServer(i)
			defer front.Close()
			u := c.admin.with("HOME=" + home)
			u.dir = home
			for _, service := range []string{"", "_STS", "_SSO", "_SSO_OIDC"} {
				u = u.with("AWS_ENDPOINT_URL" + service + "=" + front.URL)
			}
			deploy := []string{"deploy", c.app(profile), "--direct", costCenter, "--yes", "--profile=" + profile}
			if profile == "mfa" {
				deploy = append([]string{"-c", typeCode, u.program}, deploy...)
				u.program = "python3"
			}
			if !renewable {
				u.prints(t, deploy, 1, "your AWS login has ended", profile+" may be partly deployed", "repeat the command")
				deploy = append(deploy, "--profile=sso")
			}
			u.must(t, deploy...)
			c.hasQueues(profile, 2)
		})
	}
}
