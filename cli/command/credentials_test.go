package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestProfilesWorkAsInTheAWSCLI(t *testing.T) {
	var requests []string
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") != "GetCallerIdentity" { // It only names the session.
			requests = append(requests, r.FormValue("DurationSeconds")+" "+r.FormValue("TokenCode"))
		}
		_, _ = fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>
			<SessionToken>c</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></%[1]sResult></%[1]sResponse>`, r.FormValue("Action"))
	}))
	defer sts.Close()
	const role = "source_profile = base\nrole_arn = arn:aws:iam::111122223333:role/deployer\n"
	dir := projectWith(t, map[string]string{"config": "[profile base]\naws_access_key_id = a\naws_secret_access_key = b\n" +
		"[profile mfa]\nmfa_serial = device\n" + role + "[profile long]\nduration_seconds = 7200\nmfa_serial = device\n" + role +
		"[profile process]\ncredential_process = echo hunter2\n" +
		"[profile sso]\nsso_start_url = https://example.invalid\nsso_region = us-east-1\nsso_account_id = 111122223333\nsso_role_name = Deployer\n",
	})
	for name, value := range map[string]string{
		"HOME": dir, "AWS_CONFIG_FILE": filepath.Join(dir, "config"), "AWS_ENDPOINT_URL_STS": sts.URL, "AWS_ENDPOINT_URL_SSO": sts.URL, "AWS_REGION": "us-east-1",
	} {
		t.Setenv(name, value)
	}
	signIn := func(profile string, l *login) error {
		cfg, err := awsConfig(t.Context(), GlobalFlags{Profile: profile, login: l})
		if err != nil {
			return err
		}
		return reachable(t.Context(), cfg)
	}
	terminal := &login{ask: func(string) (string, error) { return " 123456 ", nil }}
	for _, profile := range []string{"mfa", "mfa", "long"} {
		if err := signIn(profile, terminal); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := strings.Join(requests, ","), " 123456,3600 ,7200 123456"; got != want {
		t.Errorf("STS got the durations and codes %q, want %q", got, want)
	}
	for profile, want := range map[string]string{
		"mfa": "no terminal to ask in", "sso": "your AWS credentials could not be loaded", "process": "your AWS credentials could not be loaded",
	} {
		if err := signIn(profile, &login{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the profile %s gives %v, want %q", profile, err, want)
		}
	}
}

func TestAMistypedProfileIsNamed(t *testing.T) {
	dir := projectWith(t, map[string]string{"config": "[profile prod]\nregion = eu-west-1\n"})
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "credentials"))

	_, err := awsConfig(t.Context(), GlobalFlags{Profile: "prdo"})
	if err == nil {
		t.Fatal("the profile was accepted")
	}

	d := diag.From(err)[0]
	if d.Code != "credentials_unavailable" {
		t.Errorf("the code is %q", d.Code)
	}
	if want := `your AWS configuration has no profile "prdo"`; d.Summary != want {
		t.Errorf("the summary is %q, want %q", d.Summary, want)
	}
}
