//go:build emulators

package onboarding

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// emulated is an account on the AWS emulator. Each test uses its own role name and CDK bootstrap qualifier.
type emulated struct {
	*testing.T
	cfg aws.Config
	// bare is an onboarding request that has no settings for the execution role. full has enough settings to create that role.
	bare, full Request
	storage    assetstore.Storage
}

func newEmulated(t *testing.T) *emulated {
	e := &emulated{T: t, cfg: emulators.Config(t)}
	who, err := sts.NewFromConfig(e.cfg).GetCallerIdentity(t.Context(), nil)
	e.must(err)
	id := fmt.Sprintf("q%09d", rand.IntN(1e9))
	e.bare = Request{Account: *who.Account, Regions: []string{e.cfg.Region}, Qualifier: id, RoleName: "team/" + id, Plane: "slipway"}
	e.full = e.bare
	e.full.PlaneAccount, e.full.Policies, e.full.Boundary = planeAccount, []string{e.policy("stacks")}, e.policy("boundary")
	e.storage = assetstore.CDKNames(id, *who.Account, e.cfg.Region)
	return e
}

func (e *emulated) must(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e *emulated) policy(name string) string {
	out, err := iam.NewFromConfig(e.cfg).CreatePolicy(e.Context(), &iam.CreatePolicyInput{
		PolicyName: new(name + e.bare.Qualifier), PolicyDocument: new(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sqs:*","Resource":"*"}]}`),
	})
	e.must(err)
	return *out.Policy.Arn
}

// apply applies a request, checks that its steps match want, and returns the role.
func (e *emulated) apply(r Request, want string) *Role {
	e.Helper()
	p, err := NewPlan(e.Context(), e.cfg, clock.Real{}, r)
	e.must(err)
	var steps []string
	for _, s := range p.Steps {
		steps = append(steps, string(s.Action)+" "+s.Type)
	}
	if got := strings.Join(steps, ", "); got != want {
		e.Fatalf("the plan is %q, want %q: %+v", got, want, p.Steps)
	}
	e.must(p.Apply(e.Context(), func(Step) {}))
	return p.Role
}

func (e *emulated) wantError(r Request, want string) {
	e.Helper()
	if _, err := NewPlan(e.Context(), e.cfg, clock.Real{}, r); err == nil || !strings.Contains(err.Error(), want) {
		e.Errorf("the error is %v, want %q", err, want)
	}
}

const (
	createsAll = "create role, create bucket, create repository"
	keepsAll   = "keep role, keep bucket, keep repository"
	updateRole = "update role, keep bucket, keep repository"
)

func TestAnAccountIsOnboardedChangedAndReverted(t *testing.T) {
	e := newEmulated(t)
	first := e.apply(e.full, createsAll)
	for _, r := range []Request{e.full, e.bare} {
		if again := e.apply(r, keepsAll); again.ARN != first.ARN || again.ExternalID != first.ExternalID || again.Boundary != e.full.Boundary {
			t.Errorf("the role was %+v and is %+v", first, again)
		}
	}

	changed := e.bare
	changed.Principals, changed.Policies = []string{planeAccount}, []string{e.policy("narrow")}
	e.apply(changed, updateRole)
	now := e.apply(e.bare, keepsAll)
	if !slices.Equal(now.Policies, changed.Policies) || len(now.Principals) != 1 || now.ExternalID != first.ExternalID || now.Boundary != first.Boundary {
		t.Errorf("after a change of policies and principals the role is %+v", now)
	}
	changed.Principals, changed.Boundary = []string{None}, None
	e.apply(changed, updateRole)
	if now = e.apply(e.bare, keepsAll); len(now.Principals) > 0 || now.Boundary != "" {
		t.Errorf("after removing the principals and the boundary the role is %+v", now)
	}

	destroy := e.bare
	destroy.Destroy = true
	e.apply(destroy, "delete role, delete bucket, delete repository")
	e.apply(destroy, "")
}

func TestTheReadOnlyRoleOfAnEarlierReleaseGetsSessionTagsWithAReader(t *testing.T) {
	e := newEmulated(t)
	const ann, bob = "arn:aws:iam::" + planeAccount + ":user/ann", "arn:aws:iam::" + planeAccount + ":user/bob"
	c := roleClient{Client: iam.NewFromConfig(e.cfg), name: readonlyrole.Name}
	only := e.bare
	only.ReadOnlyOnly = true
	only.ReadOnly.Readers = []string{ann}
	e.apply(only, "create role")
	for _, step := range []struct {
		readers []string
		steps   string
		want    iampolicy.Document
	}{
		{nil, "keep role", readonlyrole.EarlierTrustPolicy([]string{ann})},
		{[]string{ann}, "update role", readonlyrole.TrustPolicy([]string{ann})},
		{[]string{bob}, "update role", readonlyrole.TrustPolicy([]string{ann, bob})},
	} {
		e.must(c.putTrust(t.Context(), readonlyrole.EarlierTrustPolicy([]string{ann})))
		only.ReadOnly.Readers = step.readers
		e.apply(only, step.steps)
		have, err := c.read(t.Context())
		e.must(err)
		if !samePolicy(have.trustPolicy, step.want) {
			t.Errorf("with the readers %q, the trust policy is %+v, want %+v", step.readers, have.trustPolicy, step.want)
		}
	}
	only.ReadOnly.Readers = []string{None}
	e.apply(only, "delete role") // The account has only one such role, for all tests.
}

func TestReadersAreAddedKeptAndRemoved(t *testing.T) {
	e := newEmulated(t)
	const ann, bob = "arn:aws:iam::" + planeAccount + ":user/ann", "arn:aws:iam::" + planeAccount + ":user/bob"
	c := roleClient{Client: iam.NewFromConfig(e.cfg), name: readonlyrole.Name}
	only := e.bare
	only.ReadOnlyOnly = true
	for _, step := range []struct {
		change            ReadOnly
		steps             string
		readers, prefixes []string
	}{
		{ReadOnly{}, "", nil, nil},
		{ReadOnly{Readers: []string{ann}}, "create role", []string{ann}, nil},
		{ReadOnly{Readers: []string{bob}, LogPrefixes: []string{"/a"}}, "update role", []string{ann, bob}, []string{"/a"}},
		{ReadOnly{}, "keep role", []string{ann, bob}, []string{"/a"}},
		{ReadOnly{Readers: []string{ann}, LogPrefixes: []string{"/b"}}, "update role", []string{ann, bob}, []string{"/a", "/b"}},
		{ReadOnly{Readers: []string{None, bob}, LogPrefixes: []string{None}}, "update role", []string{bob}, nil},
		{ReadOnly{Readers: []string{None}}, "delete role", nil, nil},
	} {
		only.ReadOnly = step.change
		e.apply(only, step.steps)
		have, err := c.read(t.Context())
		e.must(err)
		var readers, prefixes []string
		if have != nil {
			readers = principalsOf(have.trustPolicy.Statement[0])
			prefixes = readonlyrole.LogPrefixes(have.Base)
		}
		if !slices.Equal(readers, step.readers) || !slices.Equal(prefixes, step.prefixes) {
			t.Errorf("after %+v, the role trusts %q and reads %q", step.change, readers, prefixes)
		}
	}

	// The removal of a team's execution role keeps the shared role.
	e.full.ReadOnly.Readers = []string{ann}
	e.apply(e.full, "create role, "+createsAll)
	if have, err := c.read(t.Context()); err != nil || have.Boundary != e.full.Boundary || !strings.HasSuffix(have.ARN, ":role/team/"+readonlyrole.Name) {
		t.Errorf("the role %+v lacks the execution role's path or boundary: %v", have, err)
	}
	destroy := e.bare
	destroy.Destroy = true
	e.apply(destroy, "delete role, keep role, delete bucket, delete repository")
	destroy.RoleName = DefaultRoleName(destroy.Plane)
	e.apply(destroy, "delete role")
}

func TestAnInterruptedOnboardingIsCompleted(t *testing.T) {
	e := newEmulated(t)
	e.apply(e.full, createsAll)
	_, err := iam.NewFromConfig(e.cfg).DeleteRolePolicy(t.Context(), &iam.DeleteRolePolicyInput{RoleName: &e.bare.Qualifier, PolicyName: new(executionrole.InlinePolicyName)})
	e.must(err)
	_, err = store.NewClient(e.cfg, "").DeleteBucketTagging(t.Context(), &s3.DeleteBucketTaggingInput{Bucket: &e.storage.Bucket})
	e.must(err)
	_, err = ecr.NewFromConfig(e.cfg).DeleteRepositoryPolicy(t.Context(), &ecr.DeleteRepositoryPolicyInput{RepositoryName: &e.storage.Repository})
	e.must(err)
	e.apply(e.full, "update role, update bucket, update repository")
	e.apply(e.full, keepsAll)
}

func TestAssetsAreDeletedOnlyOnRequest(t *testing.T) {
	e := newEmulated(t)
	e.apply(e.full, createsAll)
	client := store.NewClient(e.cfg, "")
	// Delete the bucket policy, because Moto ignores its conditions and would deny every request.
	_, err := client.DeleteBucketPolicy(t.Context(), &s3.DeleteBucketPolicyInput{Bucket: &e.storage.Bucket})
	e.must(err)
	_, err = client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: &e.storage.Bucket, Key: new("code.zip")})
	e.must(err)
	destroy := e.bare
	destroy.Destroy = true
	e.apply(destroy, "delete role, keep bucket, delete repository")
	destroy.DeleteAssets = true
	e.apply(destroy, "delete bucket")
	e.apply(destroy, "")
}

func TestWhatOthersCreatedIsLeftAlone(t *testing.T) {
	e := newEmulated(t)
	client, roles := store.NewClient(e.cfg, ""), iam.NewFromConfig(e.cfg)
	_, err := client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &e.storage.Bucket})
	e.must(err)
	_, err = client.PutBucketTagging(t.Context(), &s3.PutBucketTaggingInput{
		Bucket: &e.storage.Bucket, Tagging: &s3types.Tagging{TagSet: []s3types.Tag{{Key: new("stack"), Value: new("CDKToolkit")}}},
	})
	e.must(err)
	_, err = ecr.NewFromConfig(e.cfg).CreateRepository(t.Context(), &ecr.CreateRepositoryInput{RepositoryName: &e.storage.Repository})
	e.must(err)
	role := e.apply(e.full, "create role, keep bucket, keep repository")

	other := e.full
	other.PlaneAccount = "999999999999"
	e.wantError(other, "trusts the control plane of account "+planeAccount)

	narrowed := role.document("aws")
	narrowed.Statement[0] = narrowed.Statement[0].If("StringLike", "aws:RequestTag/slipway:stack", "web-*")
	text, err := narrowed.JSON()
	e.must(err)
	_, err = roles.UpdateAssumeRolePolicy(t.Context(), &iam.UpdateAssumeRolePolicyInput{RoleName: &e.bare.Qualifier, PolicyDocument: new(string(text))})
	e.must(err)
	e.apply(e.full, keepsAll)
	other = e.full
	other.Principals = []string{planeAccount}
	e.wantError(other, "was changed outside Slipway")

	destroy := e.bare
	destroy.Destroy, destroy.DeleteAssets = true, true
	e.apply(destroy, "delete role, keep bucket, keep repository")
	_, err = roles.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: &e.bare.Qualifier, AssumeRolePolicyDocument: new(string(text))})
	e.must(err)
	e.wantError(e.full, "was not created by slipway onboard")
	e.wantError(destroy, "was not created by slipway onboard")
}

func TestAnIncompleteRequestCreatesNothing(t *testing.T) {
	e := newEmulated(t)
	r := e.bare
	e.wantError(r, "no principal could assume")
	r.PlaneAccount = planeAccount
	e.wantError(r, "policies of the execution role are needed")
	r.Policies = []string{e.full.Policies[0] + "-mistyped"}
	e.wantError(r, "-mistyped does not exist")
}
