//go:build emulators

package endtoend

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	gocmp "github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/guidetest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	guideRegion = "eu-west-1"
	// installGuide is the guide that installs a control plane.
	installGuide = "docs/control-plane/installing.md"
	// guideCaller is the role with which the reader acts as a caller.
	guideCaller = "web-team"
)

// afterInstalling lists the guides that continue with the control plane of installGuide. The last one removes it.
var afterInstalling = []string{"docs/control-plane/upgrading.md", "docs/control-plane/uninstalling.md"}

var externalID = regexp.MustCompile(`"[A-Z2-7]{26}"`)

// See package guidetest for how the commands of a guide are run and checked.
func TestTheGuidesShowWhatTheirCommandsPrint(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	for _, page := range guidetest.AWSPages {
		if slices.Contains(afterInstalling, page) || slices.Contains(teamsGuides, page) {
			continue // The test that installs this guide's control plane follows it.
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			r := newReader(t)
			r.Save(".aws/config", "[profile caller]\nsource_profile = default\nrole_arn = "+createRole(t, r.config(), r.own, guideCaller)+"\n")
			r.Follow(r.page(page))
			if page == installGuide {
				for _, next := range afterInstalling {
					r.Follow(r.page(next))
				}
			}
		})
	}
}

// reader simulates a user who follows the guides as the administrator of three new accounts. Their profiles are "control", which is also the
// default, "dev" and "prod". Where a page says so, the user acts as a caller, who has only the caller policy.
type reader struct {
	*guidetest.Reader
	t              *testing.T
	own, dev, prod string
	// administrator has the environment variables of the administrator's commands.
	administrator []string
}

func newReader(t *testing.T) *reader {
	r := &reader{Reader: guidetest.NewReader(t, guidetest.AWS, requireEnv(t, programVariable)), t: t}
	r.own = emulated.NewAccount()
	r.dev = emulated.NewAccount()
	r.prod = emulated.NewAccount()
	r.administrator = []string{"AWS_ENDPOINT_URL=" + requireEnv(t, bridgeVariable), "AWS_REGION=" + guideRegion, "AWS_DEFAULT_REGION=" + guideRegion, "USER=me"}
	r.Env = r.administrator
	r.Directives = map[string]func(string){"rule": r.addRule, "until": r.until, "as": r.actAs, "allowed": r.actWith}
	// MiniStack treats a 12-digit access key as the account ID.
	const profile = "[%s]\naws_access_key_id = %s\naws_secret_access_key = testing\n"
	r.Save(".aws/credentials", fmt.Sprintf(profile+profile+profile+profile, "default", r.own, "control", r.own, "dev", r.dev, "prod", r.prod))

	suite := filepath.Join(testfiles.Root(t), "internal", "emulators")
	for _, name := range []string{"aws", "cdk", "zip"} {
		r.Install(name, filepath.Join(suite, ".venv", "bin", "python"), filepath.Join(suite, "endtoend", "testdata", "standin.py"), name)
	}
	// `slipway bootstrap` looks for the control plane's cloud assembly in infra/cdk.out, where `make synth` writes it.
	r.Save("infra/cdk.json", "{}")
	if err := os.Symlink(requireEnv(t, planeVariable), filepath.Join(r.Dir, "infra", "cdk.out")); err != nil {
		t.Fatal(err)
	}
	return r
}

// page returns a page's text, with the manual's example account IDs replaced by the reader's account IDs.
func (r *reader) page(path string) string {
	return strings.NewReplacer("111122223333", r.own, "777788889999", r.dev, "444455556666", r.prod).Replace(guidetest.Page(r.t, path))
}

// config returns the configuration of the first account's administrator.
func (r *reader) config() aws.Config { return r.configOf(r.own) }

// configOf returns the configuration of an account's administrator.
func (r *reader) configOf(account string) aws.Config {
	cfg := emulators.Config(r.t)
	cfg.Region = guideRegion
	cfg.Credentials = credentials.NewStaticCredentialsProvider(account, "testing", "")
	return cfg
}

// actAs chooses who runs the next commands: "caller" or "administrator". The caller policy is attached only in between, because a control
// plane can't be removed while it is.
func (r *reader) actAs(who string) {
	cfg := r.config()
	roles := iam.NewFromConfig(cfg)
	policy := callerPolicyARN(r.t, cfg, descriptor.DefaultName)
	var err error
	switch who {
	case "caller":
		_, err = roles.AttachRolePolicy(r.t.Context(), &iam.AttachRolePolicyInput{RoleName: new(guideCaller), PolicyArn: &policy})
		r.Env = slices.Concat(r.administrator, []string{"AWS_PROFILE=caller"})
	case "administrator":
		_, err = roles.DetachRolePolicy(r.t.Context(), &iam.DetachRolePolicyInput{RoleName: new(guideCaller), PolicyArn: &policy})
		r.Env = r.administrator
	default:
		err = fmt.Errorf("a reader can't act as %q", who)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// actWith runs the next commands under a role that allows only the given actions, which are separated by spaces. "*" returns to
// the administrator. A page can have only one other list, because the bridge caches a role's policies.
func (r *reader) actWith(actions string) {
	if actions == "*" {
		r.Env = r.administrator
		return
	}
	policy, err := iampolicy.New(iampolicy.Allow("", strings.Fields(actions), "*")).JSON()
	if err == nil {
		input := &iam.PutRolePolicyInput{RoleName: new(guideCaller), PolicyName: new("allowed"), PolicyDocument: new(string(policy))}
		_, err = iam.NewFromConfig(r.config()).PutRolePolicy(r.t.Context(), input)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.Env = append(slices.Clone(r.administrator), "AWS_PROFILE=caller")
}

// until repeats a command until it succeeds.
func (r *reader) until(command string) {
	for end := time.Now().Add(runTimeout); r.Try(command) != 0; {
		if err := (clock.Real{}).Sleep(r.t.Context(), time.Second); err != nil || time.Now().After(end) {
			r.t.Fatalf("%s has not succeeded:\n%s", command, r.Output)
		}
	}
}

// addRule adds the rule in the latest command's output to the admission policy. It must match the guide's preceding code block.
func (r *reader) addRule(string) {
	_, after, _ := strings.Cut(r.Output, "\n{")
	text := "{" + after
	decode := func(text string) (rule any) {
		if err := json.NewDecoder(strings.NewReader(text)).Decode(&rule); err != nil {
			r.t.Fatalf("the rule %s: %v", text, err)
		}
		return rule
	}
	masked := func(text string) any { return decode(externalID.ReplaceAllString(text, `"ID"`)) }
	if d := gocmp.Diff(masked(r.Block), masked(text)); d != "" {
		r.t.Errorf("the rule (-shown +printed):\n%s", d)
	}
	bucket := &s3store.Store{Client: s3store.NewClient(r.config(), guideRegion), Bucket: "cdkd-state-" + r.own, Owner: r.own}
	stored, err := bucket.Get(r.t.Context(), layout.PolicyKey)
	if err != nil {
		r.t.Fatal(err)
	}
	var policy map[string]any
	if err := json.Unmarshal(stored.Body, &policy); err != nil {
		r.t.Fatal(err)
	}
	rules, _ := policy["rules"].([]any)
	policy["rules"] = append(rules, decode(text))
	body, err := json.Marshal(policy)
	if err == nil {
		_, err = bucket.Put(r.t.Context(), layout.PolicyKey, body, objectstore.Condition{})
	}
	if err != nil {
		r.t.Fatal(err)
	}
}
