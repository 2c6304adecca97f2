package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// newcomer is a user at a terminal, in an account that has nothing and rejects every write.
type newcomer struct {
	// settings is the text of cdk.json, and ssmError the code of the response to the search for a control plane.
	settings, ssmError string
	// variables are set as NAME=VALUE.
	variables []string
	// hasBuckets makes every bucket exist.
	hasBuckets, noTerminal bool
}

// connected is the error with which a command stops once it has a mode.
const connected = "connected with "

const plainSettings = "{\r\n\t\"app\": \"false\"\r\n}\r\n"

func (n newcomer) environment(t *testing.T, typed string) (env *Environment, output func() string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		jsonError := func(code string) {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"__type": "`+code+`"}`)
		}
		switch target := r.Header.Get("X-Amz-Target"); {
		case strings.HasSuffix(target, ".GetParameter"):
			jsonError(cmp.Or(n.ssmError, "ParameterNotFound"))
		case strings.HasSuffix(target, ".DescribeRepositories"):
			jsonError("RepositoryNotFoundException")
		case n.hasBuckets && r.Method == http.MethodHead && !strings.HasSuffix(strings.Trim(r.URL.Path, "/"), "111122223333-eu-west-1"),
			n.hasBuckets && r.Method == http.MethodHead && strings.HasPrefix(r.URL.Path, "/cdk-"):
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		case n.hasBuckets && r.Method == http.MethodGet:
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		default:
			bareAccount{T: t}.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	dir := testfiles.Dir(t, map[string]string{"cdk.json": cmp.Or(n.settings, plainSettings)})
	t.Chdir(dir)
	t.Setenv("HOME", dir)
	env, out, errs := environmentAt(t, server)
	t.Setenv("AWS_DEFAULT_REGION", "")
	t.Setenv("AWS_MAX_ATTEMPTS", "1")
	own := map[string]string{}
	for _, v := range n.variables {
		name, value, _ := strings.Cut(v, "=")
		own[name] = value
		t.Setenv(name, value)
	}
	env.Getenv = func(name string) string { return own[name] }
	env.Streams.In = iotest.OneByteReader(strings.NewReader(typed))
	env.Streams.InTerminal = !n.noTerminal
	env.Streams.Err.Terminal = !n.noTerminal
	env.Streams.Err.Size = func() (int, int) { return 500, 50 }
	env.Open = func(ctx context.Context, g GlobalFlags) (plane.Plane, error) {
		switch {
		case g.Local:
			return nil, errors.New(connected + "--local in " + g.Region)
		case g.Direct:
			return nil, errors.New(connected + "--direct as " + cmp.Or(g.RoleARN, "the user"))
		}
		return OpenPlane(ctx, g)
	}
	return env, func() string { return errs.String() + out.String() }
}

func TestACommandWithoutAModeAsks(t *testing.T) {
	const question = "Where should"
	const notFound = "no control plane was found"
	const role = "arn:aws:iam::111122223333:role/deploy"
	noCredentials := []string{"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY="}
	storage := []string{
		"state bucket cdkd-state-111122223333 will be created", "asset bucket cdkd-assets-111122223333-eu-west-1 will be created",
		"asset repository cdkd-container-assets-111122223333-eu-west-1 will be created",
	}
	declined := append([]string{"Create this storage?", "nothing was created"}, storage...)
	for name, c := range map[string]struct {
		newcomer
		line, typed string
		asks        bool
		says        []string
		saved       string
	}{
		"the sandbox is not saved":   {line: "deploy", typed: "1\ny\n", asks: true, says: []string{"111122223333", connected + "--local"}},
		"a wrong answer is repeated": {line: "state list", typed: "4\nLocal\n", asks: true, says: []string{"from 1 to 3", connected + "--local"}},
		"no answer chooses nothing":  {line: "deploy", typed: "\n", asks: true, says: []string{notFound}},
		"watch asks":                 {line: "watch", typed: "\n", asks: true, says: []string{notFound}},
		"direct offers its set-up":   {line: "deploy", typed: "2\nn\ny\n", asks: true, says: declined},
		"direct is saved": {
			newcomer: newcomer{hasBuckets: true}, line: "deploy", typed: "2\ny\n", asks: true, says: []string{connected + "--direct"},
			saved: "{\r\n\t\"context\": {\"slipway\": {\"mode\": \"direct\"}},\r\n\t\"app\": \"false\"\r\n}\r\n",
		},
		"direct gets the variables that only it uses": {
			newcomer: newcomer{hasBuckets: true, variables: []string{"CDK_ROLE_ARN=" + role}}, line: "deploy", typed: "2\nn\n", asks: true,
			says: []string{connected + "--direct as " + role},
		},
		"without credentials or a region": {
			newcomer: newcomer{variables: append([]string{"AWS_REGION="}, noCredentials...)}, line: "diff", typed: "1\n", asks: true,
			says: []string{"no AWS credentials were found", connected + "--local in " + localRegion},
		},
		"direct without credentials": {newcomer: newcomer{variables: noCredentials}, line: "diff", typed: "2\ny\n", asks: true, says: []string{"needs AWS credentials"}},
		"a bare bootstrap":           {line: "bootstrap", typed: "1\nn\n", asks: true, says: declined},
		"a dry run saves nothing":    {line: "bootstrap --dry-run", typed: "1\ny\n", asks: true, says: storage},

		"not for a bootstrap with --direct":  {line: "bootstrap --direct", typed: "n\n", says: declined},
		"not for a bootstrap of the storage": {line: "bootstrap --bucket-only --assets", typed: "n\n", says: declined},
		"not after a denial":                 {newcomer: newcomer{ssmError: "AccessDeniedException"}, line: "deploy", says: []string{"AccessDeniedException"}},
		"not after a server's error":         {newcomer: newcomer{ssmError: "InternalServerError"}, line: "deploy", says: []string{"InternalServerError"}},
		"not if only the region is missing":  {newcomer: newcomer{variables: []string{"AWS_REGION="}}, line: "deploy", says: []string{notFound}},
		"not without a terminal":             {newcomer: newcomer{noTerminal: true}, line: "deploy", says: []string{notFound}},
		"not with --yes":                     {line: "deploy --yes", says: []string{notFound}},
		"not with --force":                   {line: "destroy --force", says: []string{notFound}},
		"not with --json":                    {line: "state list --json", says: []string{notFound}},
		"not with --plane":                   {line: "deploy --plane team", says: []string{notFound}},
		"not with a variable":                {newcomer: newcomer{variables: []string{"SLIPWAY_PLANE_REGION=us-east-1"}}, line: "deploy", says: []string{notFound}},
		"not with a setting":                 {newcomer: newcomer{settings: `{"context": {"slipway": {"mode": "control-plane"}}}`}, line: "state list", says: []string{notFound}},
		"not in a completion":                {line: "__complete outputs W", says: []string{":4"}},
	} {
		t.Run(name, func(t *testing.T) {
			env, output := c.environment(t, c.typed)
			Run(t.Context(), env, strings.Fields(c.line))
			if strings.Contains(output(), question) != c.asks {
				t.Errorf("want a question: %t\n%s", c.asks, output())
			}
			for _, part := range c.says {
				if !strings.Contains(output(), part) {
					t.Errorf("it does not say %q:\n%s", part, output())
				}
			}
			if got, err := os.ReadFile("cdk.json"); err != nil || string(got) != cmp.Or(c.saved, c.settings, plainSettings) {
				t.Errorf("cdk.json is %q, %v", got, err)
			}
		})
	}
}

func TestSavingTheModeDoesNotHideTheUsersSettings(t *testing.T) {
	env, output := newcomer{hasBuckets: true}.environment(t, "2\ny\n")
	testfiles.Write(t, ".", ".cdk.json", `{"context": {"slipway": {"stateBucket": "ours"}}}`)
	Run(t.Context(), env, []string{"state", "list"})
	if got, err := os.ReadFile("cdk.json"); err != nil || string(got) != plainSettings || !strings.Contains(output(), connected+"--direct") {
		t.Errorf("cdk.json is %q, %v:\n%s", got, err, output())
	}
}

func TestTheControlPlaneIsPreviewedWithItsCodeBucketAndRole(t *testing.T) {
	asm := planeAssembly(t)
	env, output := newcomer{}.environment(t, "3\narn:aws:iam::aws:policy/PowerUserAccess\nn\n")
	env.packagedAssembly = asm
	code := Run(t.Context(), env, []string{"deploy"})
	for _, part := range []string{"state bucket", "code bucket", "execution role slipway-", "the control plane consists of", "nothing was created"} {
		if code != ExitFailed || !strings.Contains(output(), part) {
			t.Errorf("exit code %d, want %q:\n%s", code, part, output())
		}
	}
}

func TestTheAdviceOfAMigrationCheckHasAMode(t *testing.T) {
	for ssmError, want := range map[string]string{
		"ParameterNotFound":     "`slipway migrate 111122223333/eu-west-1/Data --region=eu-west-1 --direct`",
		"AccessDeniedException": "`slipway migrate 111122223333/eu-west-1/Data --region=eu-west-1`",
	} {
		env, output := newcomer{ssmError: ssmError}.environment(t, "")
		inv := newInvocation(env)
		cmd := commandAt(newRoot(inv), "migrate")
		if err := errors.Join(cmd.ParseFlags([]string{"--check", "--region=eu-west-1"}), inv.prepare(cmd, nil)); err != nil {
			t.Fatal(err)
		}
		adviseDirect(t.Context(), inv)
		checked := tasks.NewCheckedStack(addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "Data"})
		checked.Verdict = tasks.VerdictReady
		inv.Streams.MigrationCheck([]tasks.CheckedStack{checked})
		if !strings.Contains(output(), want) {
			t.Errorf("want %s:\n%s", want, output())
		}
	}
}

func TestCompletionDoesNotStartACredentialProcess(t *testing.T) {
	dir := t.TempDir()
	started := filepath.Join(dir, "started")
	testfiles.Write(t, dir, "config", "[default]\nregion = eu-west-1\ncredential_process = touch "+started+"\n")
	variables := []string{"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_CONFIG_FILE=" + filepath.Join(dir, "config")}
	env, _ := newcomer{variables: variables}.environment(t, "")
	Run(t.Context(), env, []string{"__complete", "outputs", ""})
	if exists(started) {
		t.Error("the completion has started the process")
	}
	Run(t.Context(), env, []string{"state", "list"})
	if !exists(started) {
		t.Error("the test can't see the process")
	}
}
