//go:build emulators

package endtoend

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deployer is the IAM policy of the execution role.
const deployer = "arn:aws:iam::aws:policy/PowerUserAccess"

// installArgs returns the arguments that install a control plane with its own state bucket.
func installArgs(t *testing.T, plane string) []string {
	t.Helper()
	return []string{
		"bootstrap", "--assembly", requireEnv(t, planeVariable), "--execution-policy", deployer, "--state-bucket", "slipway-" + plane,
		"--parameter", "TableDeletionProtection=false",
	}
}

// bootstrap installs a control plane as users do, and reads its descriptor (the SSM parameter that describes it). It also creates the CDK's
// bootstrap bucket, for the assets of the stacks that the tests deploy.
func bootstrap(t *testing.T, cfg aws.Config, plane string, flags ...string) (descriptor.Descriptor, error) {
	t.Helper()
	if err := createCDKBucket(t, cfg); err != nil {
		return descriptor.Descriptor{}, err
	}
	if _, err := changes(t, plane, runlog.ResultSucceeded, append(installArgs(t, plane), flags...)...); err != nil {
		return descriptor.Descriptor{}, err
	}
	return descriptor.Read(t.Context(), ssm.NewFromConfig(cfg), plane)
}

// createCDKBucket creates the asset bucket of cdk bootstrap, unless it exists.
func createCDKBucket(t *testing.T, cfg aws.Config) error {
	_, err := s3store.NewClient(cfg, "").CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: new("cdk-hnb659fds-assets-" + account + "-" + region)})
	if _, owned := errors.AsType[*s3types.BucketAlreadyOwnedByYou](err); owned {
		return nil
	}
	return err
}

func TestAControlPlaneIsInstalledCheckedAndRemoved(t *testing.T) {
	shared := newWorld(t)
	plane := "b" + randomHex(4)
	d, err := bootstrap(t, shared.cfg, plane)
	if err != nil {
		t.Fatal(err)
	}
	w := attachWorld(t, shared.cfg, d, plane)
	stacks := []string{install.StackName(plane), install.RoleStackName(plane)}
	records := map[string]*state.Record{}
	for _, stack := range stacks {
		if records[stack] = w.stackState(stack); records[stack] == nil || len(records[stack].Resources) == 0 {
			t.Fatalf("stack %s has no record", stack)
		}
		w.wantUnlocked(stack)
	}

	again, err := changes(t, plane, runlog.ResultSucceeded, installArgs(t, plane)...)
	if err != nil {
		t.Fatal(err)
	}
	if c := again.counts(); !noChanges(c) || c.Unchanged != len(records[stacks[0]].Resources)+len(records[stacks[1]].Resources) {
		t.Errorf("the second bootstrap is not without changes: %+v", c)
	}
	w.checkDoctor(plane)

	if _, err := changes(t, plane, runlog.ResultSucceeded, append(installArgs(t, plane), "--destroy")...); err != nil {
		t.Fatal(err)
	}
	kept := 0
	for _, stack := range stacks {
		if w.stackState(stack) != nil {
			t.Errorf("the record of %s is left", stack)
		}
		w.wantUnlocked(stack)
		for id, r := range records[stack].Resources {
			there := w.resourceExists(stack, id, r)
			if retained := r.DeletionPolicy == "Retain" || r.DeletionPolicy == "RetainExceptOnCreate"; there != retained {
				t.Errorf("%s of %s (%s) is there: %t, and its deletion policy is %q", id, stack, r.ResourceType, there, r.DeletionPolicy)
			} else if retained {
				kept++
			}
		}
	}
	if kept == 0 {
		t.Error("nothing holds data")
	}
	if _, err := descriptor.Read(t.Context(), ssm.NewFromConfig(w.cfg), plane); err == nil {
		t.Error("the control plane is still found")
	}
}

// check is the result of one check by `slipway doctor`.
type check struct{ Name, Verdict, Detail string }

// resourceChecks is the name under which `slipway doctor` reports on the control plane's resources.
const resourceChecks = "control plane: resources"

// doctor runs `slipway doctor`, which must succeed.
func (w *world) doctor(plane string) (checks []check) {
	w.Helper()
	for range 3 { // retry if the connection breaks during a response
		out, stderr, code := slipway(w.T, plane, "doctor", "--json", "--state-bucket", w.descriptor.StateBucket)
		var says struct {
			OK     bool
			Checks []check
		}
		if err := json.Unmarshal(out, &says); err != nil {
			w.Fatalf("doctor has ended with %d and printed %q: %v\n%s", code, out, err, stderr)
		}
		if code != 0 || !says.OK {
			w.Errorf("doctor has ended with %d: %s", code, out)
		}
		checks = says.Checks
		if !slices.ContainsFunc(checks, func(c check) bool { return strings.Contains(c.Detail, "could not be read") }) {
			break
		}
	}
	return checks
}

// checkDoctor runs doctor on a newly installed control plane, and again after changing the permissions of one of its roles.
func (w *world) checkDoctor(plane string) {
	w.Helper()
	seen := map[string]string{}
	for _, c := range w.doctor(plane) {
		seen[c.Name] = c.Verdict
		if c.Verdict == "ok" {
			continue
		}
		w.Logf("doctor: %s: %s: %s", c.Name, c.Verdict, c.Detail)
		if _, list, _ := strings.Cut(c.Detail, "format: "); c.Name == resourceChecks && c.Verdict == "unknown" &&
			!slices.ContainsFunc(strings.Split(list, ", "), func(property string) bool { return !strings.HasSuffix(property, "Machine.TracingConfiguration") }) {
			// Accept this result. It concerns only the state machines' TracingConfiguration, which the emulator drops and AWS keeps.
			seen[c.Name] = "ok"
		}
	}
	for _, name := range []string{"credentials", "state bucket", "control plane", "release", resourceChecks} {
		if seen[name] != "ok" {
			w.Errorf("doctor says of %s: %q", name, seen[name])
		}
	}

	role := w.stackState(install.StackName(plane)).Resources["TriggerRole"].PhysicalID
	everything := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
	if _, err := iam.NewFromConfig(w.cfg).PutRolePolicy(w.Context(), &iam.PutRolePolicyInput{
		RoleName: &role, PolicyName: aws.String("own"), PolicyDocument: &everything,
	}); err != nil {
		w.Fatal(err)
	}
	if !slices.ContainsFunc(w.doctor(plane), func(c check) bool {
		return c.Name == resourceChecks && c.Verdict == "warning" && strings.HasPrefix(c.Detail, "TriggerRole (AWS::IAM::Role): Policies")
	}) {
		w.Error("doctor does not see that a role may do more than it was deployed with")
	}
}

// resourceExists reports whether a resource in a stack's state exists.
func (w *world) resourceExists(stack, id string, r *state.Resource) bool {
	w.Helper()
	p, _, err := w.plane.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
	if err != nil {
		w.Fatal(err)
	}
	for range 3 { // retry if the connection breaks during a response
		_, err = p.Read(w.Context(), provider.Request{
			Stack: stack, Account: w.descriptor.Account, Region: region, LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID,
			Previous: r.Properties, Attributes: r.Attributes,
		})
		if err == nil || provider.IsNotFound(err) {
			break
		}
	}
	if err != nil && !provider.IsNotFound(err) {
		w.Errorf("reading %s of %s: %v", id, stack, err)
	}
	return err == nil
}
