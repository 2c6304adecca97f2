package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached/attachedtest"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const planeAccount, prodAccount = "111122223333", "444455556666"

// cdkVersion is the SSM parameter that cdk bootstrap creates.
const cdkVersion = "/cdk-bootstrap/hnb659fds/version"

// fakeAccounts is a fake of STS, IAM, S3, ECR and SSM. The caller may assume any role that exists in the fake IAM. Only those roles can
// access the storage of prodAccount.
type fakeAccounts struct {
	iam     attachedtest.IAM
	storage []string
}

func (f fakeAccounts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var in struct {
		RepositoryNames []string
		Name            string
	}
	switch {
	case r.Method == http.MethodHead && !slices.Contains(f.storage, path.Base(r.URL.Path)):
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodHead && strings.Contains(r.URL.Path, prodAccount) && !strings.Contains(r.Header.Get("Authorization"), "ASSUMED"):
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodHead:
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
	case strings.HasSuffix(r.Header.Get("X-Amz-Target"), "GetParameter"):
		if json.NewDecoder(r.Body).Decode(&in) != nil || !slices.Contains(f.storage, in.Name) {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprint(w, `{"__type":"ParameterNotFound"}`)
	case r.Header.Get("X-Amz-Target") != "":
		if json.NewDecoder(r.Body).Decode(&in) != nil || !slices.Contains(f.storage, in.RepositoryNames[0]) {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprint(w, `{"__type":"RepositoryNotFoundException"}`)
	case r.FormValue("Action") != "AssumeRole":
		f.iam.ServeHTTP(w, r)
	case f.iam.Roles[path.Base(r.FormValue("RoleArn"))].Inline == nil:
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>`)
	default:
		fmt.Fprint(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASSUMED</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
			<SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`)
	}
}

func (f fakeAccounts) newCheckRun(t *testing.T) *checkRun {
	server := httptest.NewServer(f)
	t.Cleanup(server.Close)
	return &checkRun{account: planeAccount, Patient: Patient{Config: aws.Config{
		Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("AKIAEXAMPLE", "secret", ""),
	}}}
}

// wantChecks compares checks with the expected lines. Each line is a verdict, followed by a substring of the check's detail or next step.
func wantChecks(t *testing.T, checks []finding.Check, want ...string) {
	t.Helper()
	if !slices.EqualFunc(checks, want, func(c finding.Check, line string) bool {
		verdict, part, _ := strings.Cut(line, " ")
		return string(c.Verdict) == verdict && strings.Contains(c.Detail+" "+c.Next, part)
	}) {
		t.Errorf("got %+v\nwant %q", checks, want)
	}
}

func TestTheAssetStorageOfTheOwnAccountIsChecked(t *testing.T) {
	cdk, own := assetstore.CDKNames("", planeAccount, "eu-west-1"), assetstore.OwnNames(planeAccount, "eu-west-1")
	bootstrapped := []string{cdk.Bucket, cdk.Repository, cdkVersion}
	for _, c := range []struct {
		name          string
		storage       []string
		marked, plane bool
		want          []string
	}{
		{"a fresh account", nil, false, false, []string{"warning `slipway bootstrap --direct --assets --region eu-west-1`"}},
		{"a fresh account with a control plane", nil, false, true, []string{"warning `slipway onboard --assets-only --region eu-west-1`"}},
		{"after slipway onboard", []string{cdk.Bucket, cdk.Repository}, false, false, []string{"ok " + cdk.Repository}},
		{"after cdk bootstrap", bootstrapped, false, false, []string{"ok " + cdk.Repository, "warning `cdk gc` would delete"}},
		{"a control plane after cdk bootstrap", bootstrapped, false, true, []string{"ok " + cdk.Repository, "warning --parameter AssetStorage=slipway"}},
		{"storage of one's own after cdk bootstrap", append([]string{own.Bucket, own.Repository}, bootstrapped...), true, false, []string{"ok " + own.Bucket}},
		{"without a repository", []string{cdk.Bucket}, false, false, []string{"ok " + cdk.Bucket, "warning missing repository"}},
		{"storage of one's own", []string{own.Bucket, own.Repository}, true, false, []string{"ok " + own.Bucket}},
		{"a control plane with AssetStorage=cdk does not use that storage", []string{own.Bucket, own.Repository}, true, true, []string{"ok " + own.Bucket, "warning " + cdk.Bucket}},
	} {
		t.Run(c.name, func(t *testing.T) {
			objects := &memory.Objects{}
			if c.marked {
				if _, err := assetstore.Write(t.Context(), objects, "eu-west-1", own, time.Time{}); err != nil {
					t.Fatal(err)
				}
			}
			x := fakeAccounts{storage: c.storage}.newCheckRun(t)
			x.cdkStorageOnly = c.plane
			x.ownStorage(t.Context(), objects)
			wantChecks(t, x.checks, c.want...)
		})
	}
}

func TestOnboardedAccountsAreCheckedThroughTheControlPlane(t *testing.T) {
	cdk := assetstore.CDKNames("", prodAccount, "eu-west-1")
	both, own := []string{cdk.Bucket, cdk.Repository}, assetstore.OnboardedNames(prodAccount, "eu-west-1")
	roles := attachedtest.IAM{Roles: map[string]attachedtest.Role{
		"slipway-execution-all":       {Inline: map[string]string{"all": `{"Effect":"Allow","Action":"*","Resource":"*"}`}},
		"slipway-execution-no-images": {Inline: map[string]string{"most": `{"Effect":"Allow","NotAction":"ecr:*","Resource":"*"}`}},
	}}
	for _, c := range []struct {
		name, role       string
		storage, regions []string
		want             []string
	}{
		{"the control plane may assume the role", "slipway-execution-all", both, nil, []string{"ok can assume", "ok may do", "ok " + cdk.Repository}},
		{"the account ran cdk bootstrap", "slipway-execution-all", append([]string{cdkVersion}, both...), nil,
			[]string{"ok can assume", "ok may do", "ok " + cdk.Repository, "warning Don't run `cdk gc` in account " + prodAccount}},
		{"it has Slipway's own storage too", "slipway-execution-all", append([]string{cdkVersion, own.Bucket, own.Repository}, both...), nil,
			[]string{"ok can assume", "ok may do", "ok " + own.Repository}},
		{"a region of the rule has no storage", "slipway-execution-all", both, []string{"eu-north-1", "eu-west-1"},
			[]string{"ok can assume", "ok may do", "warning --region eu-north-1` with credentials of account " + prodAccount, "ok " + cdk.Bucket}},
		{"the role can't push images", "slipway-execution-no-images", both, nil, []string{"ok can assume", "ok may do", "warning ecr:PutImage", "ok " + cdk.Bucket}},
		{"the role does not trust the control plane", "slipway-execution-closed", both, nil, []string{"failed its trust policy"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			objects := &memory.Objects{}
			policy, err := json.Marshal(admission.Policy{Version: 1, Rules: []admission.Rule{{
				Stacks: []string{"*"}, Regions: c.regions, Roles: []admission.Role{{ARN: "arn:aws:iam::" + prodAccount + ":role/" + c.role}},
			}}})
			if err == nil {
				_, err = objects.Put(t.Context(), layout.PolicyKey, policy, objectstore.Condition{})
			}
			if err != nil {
				t.Fatal(err)
			}
			x := fakeAccounts{iam: roles, storage: c.storage}.newCheckRun(t)
			x.inspect = func(ctx context.Context, _ inspection.Query, _ []byte) ([]inspection.Role, error) {
				regions := append(slices.Clone(c.regions), "eu-west-1")
				stack := addrs.StackRef{Account: prodAccount, Region: regions[0], Name: "doctor"}
				ctx = acting.With(ctx, acting.Acting{Role: acting.Role{ARN: "arn:aws:iam::" + prodAccount + ":role/" + c.role}, RunID: "run", Stack: stack})
				plane := &accounts.Accounts{Base: x.Config, Own: planeAccount, Clock: withoutPauses{}}
				return []inspection.Role{plane.Inspect(ctx, inspection.Request{Regions: slices.Compact(regions), OwnStorage: true})}, nil
			}

			x.executionRoles(t.Context(), objects)
			wantChecks(t, x.checks, c.want...)
		})
	}
}

func TestABoundaryThatBlocksPublishingIsReportedBeforeOnboarding(t *testing.T) {
	const all, noImages = "arn:aws:iam::aws:policy/AdministratorAccess", "arn:aws:iam::" + prodAccount + ":policy/boundary"
	cfg := attachedtest.IAM{Policies: map[string]string{
		all: `{"Effect":"Allow","Action":"*","Resource":"*"}`, noImages: `{"Effect":"Allow","NotAction":"ecr:*","Resource":"*"}`,
	}}.Config(t)
	p := Proposal{ARN: "arn:aws:iam::" + prodAccount + ":role/r", Inline: executionrole.BasePolicy("aws", prodAccount), Policies: []string{all}, Region: "eu-west-1"}
	wantChecks(t, ProposedRole(t.Context(), cfg, p), "ok may do")
	p.Boundary = noImages
	wantChecks(t, ProposedRole(t.Context(), cfg, p), "ok may do", "warning ecr:PutImage")
}

func TestAStackCountsForTheRoleAndTheRegionsOfItsOwnAccount(t *testing.T) {
	states := &state.Store{Objects: &memory.Objects{}, Account: planeAccount}
	save(t, states, "web")
	rec := &state.Record{StackName: "web", Region: "eu-north-1", Outputs: map[string]any{}, Resources: map[string]*state.Resource{}}
	if _, err := states.OfAccount(prodAccount).Save(t.Context(), rec, ""); err != nil {
		t.Fatal(err)
	}
	stacks, err := deployed(t.Context(), stackstate.New(states, nil))
	if err != nil {
		t.Fatal(err)
	}
	own, other := "arn:aws:iam::"+planeAccount+":role/r", "arn:aws:iam::"+prodAccount+":role/r"
	policy := admission.Policy{Rules: []admission.Rule{{Stacks: []string{"*"}, Roles: []admission.Role{{ARN: own}, {ARN: other}}}}}
	if a, b := resourcesUnder(policy, stacks, own), resourcesUnder(policy, stacks, other); len(a) != 1 || len(b) != 0 {
		t.Errorf("the own role has %v, and the other account's has %v", a, b)
	}

	x := &checkRun{account: planeAccount}
	x.inspect = func(_ context.Context, q inspection.Query, _ []byte) ([]inspection.Role, error) {
		if !slices.Equal(q.Regions[prodAccount], []string{"eu-north-1"}) {
			t.Errorf("the regions to check are %v", q.Regions)
		}
		return nil, nil
	}
	x.inspectRoles(t.Context(), nil, stacks, nil)
}

// withoutPauses is a clock that skips the pauses between the attempts to assume a role.
type withoutPauses struct{ clock.Real }

func (withoutPauses) Sleep(context.Context, time.Duration) error { return nil }
