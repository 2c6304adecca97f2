package signin

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// fakeSTS knows every signer as the user of that name, except that "ann2" is another "ann". The access key of a session is its name.
func fakeSTS(w http.ResponseWriter, r *http.Request) {
	_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	key, _, _ = strings.Cut(key, "/")
	action := r.FormValue("Action")
	result := fmt.Sprintf(`<Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
		<Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>`, r.FormValue("RoleSessionName"))
	switch {
	case action == "GetCallerIdentity" && key == "denied":
		http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
		return
	case action == "GetCallerIdentity":
		result = fmt.Sprintf("<Arn>arn:aws:iam::111122223333:user/staff/%s</Arn><UserId>AIDA%s</UserId>", strings.Replace(key, "ann2", "ann", 1), key)
	case action == "GetSessionToken":
		result = strings.Replace(result, "<AccessKeyId>", "<AccessKeyId>withMFA", 1)
	}
	fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", action, result)
}

// inProfile loads the profile "work" of a configuration as a new command does.
func inProfile(t *testing.T, text string) aws.CredentialsProvider {
	t.Helper()
	return inProfileAt(t, fakeSTS, text)
}

// inProfileAt is inProfile with another STS.
func inProfileAt(t *testing.T, service http.HandlerFunc, text string) aws.CredentialsProvider {
	t.Helper()
	server := httptest.NewServer(service)
	t.Cleanup(server.Close)
	dir := testfiles.Dir(t, map[string]string{"config": "[profile work]\n" + text})
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "none"))
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	cfg, _, err := Load(t.Context(), Options{Profile: "work", Region: "us-east-1", AskCode: func(string) (string, error) { return "123456", nil }})
	if err != nil {
		t.Fatal(err)
	}
	return cfg.Credentials
}

// sessionName returns the name of a profile's session, which a renewal must not change.
func sessionName(t *testing.T, profile string) string {
	t.Helper()
	s := inProfile(t, "role_arn = arn:aws:iam::111122223333:role/developers\n"+profile).(*session)
	first, err := s.Retrieve(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if renewed, err := s.renew(t.Context()); err != nil || renewed.AccessKeyID != first.AccessKeyID {
		t.Errorf("the session %s is renewed as %s (%v)", first.AccessKeyID, renewed.AccessKeyID, err)
	}
	return first.AccessKeyID
}

func TestAPersonIsTheSameCallerInEveryCommand(t *testing.T) {
	keys := func(key string) string {
		return "source_profile = keys\n[profile keys]\naws_secret_access_key = s\naws_access_key_id = " + key
	}
	web := func(claims string) string {
		token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln\n"
		return "web_identity_token_file = " + filepath.Join(testfiles.Dir(t, map[string]string{"token": token}), "token")
	}
	owners := map[string]string{}
	for _, c := range []struct{ name, profile, again, prefix string }{
		{"a user, with and without MFA", keys("ann"), "mfa_serial = device\n" + keys("ann"), "ann."},
		{"another user on the same machine", keys("bob"), keys("bob"), "bob."},
		{"another user of the same name", keys("ann2"), keys("ann2"), "ann."},
		{name: "a chain of roles", prefix: "ann.", profile: "source_profile = first\n[profile first]\nrole_arn = arn:aws:iam::111122223333:role/first\n" + keys("ann")},
		{name: "a configured name", profile: "role_session_name = mine\n" + keys("ann"), prefix: "mine"},
		{"a web identity", web(`{"iss": "a", "sub": "repo:x/y", "exp": 1}`), web(`{"iss": "a", "sub": "repo:x/y", "exp": 2}`), "repo-x-y."},
		{name: "the subject of another issuer", profile: web(`{"iss": "b", "sub": "repo:x/y"}`), prefix: "repo-x-y."},
		{name: "a job that a person has started", profile: web(`{"iss": "a", "sub": "repo:x/y", "actor": "ann"}`), prefix: "ann."},
	} {
		if c.again == "" {
			c.again = c.profile
		}
		got, again := sessionName(t, c.profile), sessionName(t, c.again)
		if got != again || !strings.HasPrefix(got, c.prefix) || strings.Count(got, ".") > 1 || owners[got] != "" {
			t.Errorf("%s: the names are %s and %s (taken by %q), want one new name that begins with %s", c.name, got, again, owners[got], c.prefix)
		}
		owners[got] = c.name
	}
	for _, unknown := range []string{web("no JSON"), keys("denied")} {
		first := sessionName(t, unknown)
		second := sessionName(t, unknown)
		if first == second {
			t.Errorf("two people whose identity is unknown are one caller with %s", unknown)
		}
	}
}

func TestTheUsersOfAnInstanceAreDifferentCallers(t *testing.T) {
	who := &sts.GetCallerIdentityOutput{Arn: new("arn:aws:sts::111122223333:assumed-role/bastion/i-0123456789abcdef0")}
	for _, name := range []string{"ann", "bob"} {
		if got := nameOfIdentity(who, func() (*user.User, error) { return &user.User{Username: name}, nil }); !strings.HasPrefix(got, name+".") {
			t.Errorf("the session of %s is %s", name, got)
		}
	}
}

// process returns the line of a profile whose credential_process prints process.json, and logs each call in the file "calls".
func process(t *testing.T) (line string, issue func(key string, life time.Duration), calls func() int) {
	dir := t.TempDir()
	issue = func(key string, life time.Duration) {
		testfiles.Write(t, dir, "process.json", fmt.Sprintf(`{"Version": 1, "AccessKeyId": %q, "SecretAccessKey": "s", "Expiration": %q}`,
			key, time.Now().Add(life).Format(time.RFC3339)))
	}
	calls = func() int {
		log, _ := os.ReadFile(filepath.Join(dir, "calls")) // The file does not exist before the first call.
		return len(log)
	}
	testfiles.Write(t, dir, "process.sh", `cd "$(dirname "$0")" && echo >>calls && cat process.json`)
	return "credential_process = sh " + filepath.Join(dir, "process.sh") + "\n", issue, calls
}

func TestNamingASessionRunsNoFurtherCredentialProcess(t *testing.T) {
	line, issue, calls := process(t)
	issue("ann", time.Hour)
	name := sessionName(t, "source_profile = tool\n[profile tool]\n"+line)
	if calls() != 2 {
		t.Errorf("the process has run %d times for session %s and its renewal, want 2", calls(), name)
	}
}

func TestShortCredentialsOfAProcessAreRenewedForTheFirstURL(t *testing.T) {
	line, issue, calls := process(t)
	credentials := inProfile(t, line)
	issue("cached", 10*time.Minute)
	if _, err := credentials.Retrieve(t.Context()); err != nil {
		t.Fatal(err)
	}
	issue("fresh", time.Hour)
	for range 3 {
		if c, err := credentials.Retrieve(awscall.Presigning(t.Context())); err != nil || c.AccessKeyID != "fresh" || calls() != 2 {
			t.Fatalf("a URL is signed with %q after %d calls of the process (%v), want the fresh credentials after 2", c.AccessKeyID, calls(), err)
		}
	}
}

func TestARenewalAssumesEveryRoleOfAChainAgain(t *testing.T) {
	var assumed atomic.Int32
	s := inProfileAt(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.FormValue("RoleArn"), "/inner") {
			assumed.Add(1)
		}
		fakeSTS(w, r)
	}, `role_arn = arn:aws:iam::111122223333:role/outer
source_profile = inner
[profile inner]
role_arn = arn:aws:iam::111122223333:role/inner
source_profile = keys
[profile keys]
aws_access_key_id = ann
aws_secret_access_key = s`).(*session)
	for want := int32(1); want <= 2; want++ {
		if _, err := s.renew(t.Context()); err != nil || assumed.Load() != want {
			t.Errorf("after %d renewals, the inner role was assumed %d times: %v", want, assumed.Load(), err)
		}
	}
}
