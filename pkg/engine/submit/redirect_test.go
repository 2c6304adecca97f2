package submit

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAssetsAndReferencesGoToOwnStorageWhereThereIsSome(t *testing.T) {
	const cdks = "cdk-hnb659fds-assets-111111111111-eu-west-1"
	stack := &assembly.Stack{
		ID: "A", Name: "A", Template: []byte(`{"Resources":{"F":{"Type":"AWS::Lambda::Function","Properties":{"Code":{"S3Bucket":"` + cdks + `"}}}}}`),
		Assets: []assembly.Asset{{ID: "code", Kind: assembly.AssetFile, Destinations: []assembly.Destination{{ID: "d", Bucket: cdks, Key: "k"}}}},
	}
	for _, c := range []struct {
		own    bool
		marker string
		want   string
	}{
		{true, `{"assetBucket": "own-bucket", "containerRepo": "r", "assetSupportVersion": 1, "createdAt": "2026-11-30T12:00:00Z"}`, "own-bucket"},
		{false, `{"assetBucket": "own-bucket", "containerRepo": "r", "assetSupportVersion": 1}`, cdks},
		{true, "", cdks},
	} {
		d := desk()
		d.OwnStorage = c.own
		if c.marker != "" {
			if _, err := d.Engine.Objects.Put(t.Context(), "cdkd-bootstrap/eu-west-1.json", []byte(c.marker), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		req, err := d.Prepare(t.Context(), nil, []*assembly.Stack{stack}, run.Submission{Command: runlog.CommandDeploy})
		if err != nil {
			t.Fatal(err)
		}
		if got := req.Assets[0].Asset.Destinations[0].Bucket; got != c.want {
			t.Errorf("the asset goes to %s, want %s", got, c.want)
		}
		if body := d.stored(t, req.Stacks[0].TemplateKey); !strings.Contains(body, `"S3Bucket":"`+c.want+`"`) {
			t.Errorf("the template is %s", body)
		}
	}
}

// checked answers every check of a target with one error, and notes the role that asked.
type checked struct {
	err  error
	role acting.Role
}

func (c *checked) CheckTarget(ctx context.Context, _ asset.Target) error {
	c.role = acting.Of(ctx).Role
	return c.err
}

func TestAnotherAccountUsesOnboardedStorageIfItsRoleSeesIt(t *testing.T) {
	const cdks, own = "cdk-hnb659fds-assets-222222222222-eu-west-1", "cdk-slipway-assets-222222222222-eu-west-1"
	role := acting.Role{ARN: "arn:aws:iam::222222222222:role/deploy", ExternalID: "id"}
	stack := &assembly.Stack{
		ID: "A", Name: "A", Account: "222222222222", Template: []byte(`{"Resources":{"F":{"Type":"AWS::Lambda::Function","Properties":{"Code":{"S3Bucket":"` + cdks + `"}}}}}`),
		Assets: []assembly.Asset{{ID: "code", Kind: assembly.AssetFile, Destinations: []assembly.Destination{{ID: "d", Bucket: cdks, Key: "k"}}}},
	}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"it exists":                         {nil, own},
		"it is missing":                     {&asset.MissingTargetError{}, cdks},
		"the role is not allowed to see it": {&asset.CheckDeniedError{}, cdks},
		"the check fails":                   {errors.New("timeout"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			d, checker := desk(), &checked{err: c.err}
			d.OwnStorage, d.Engine.AssetTargets, d.Accounts = true, checker, Accounts{ByStack: map[string]*acting.Role{"A": &role}}
			req, err := d.Prepare(t.Context(), nil, []*assembly.Stack{stack}, run.Submission{Command: runlog.CommandDeploy})
			if checker.role != role || (err != nil) != (c.want == "") {
				t.Fatalf("checked as %+v: %v", checker.role, err)
			}
			if err != nil {
				return
			}
			body := d.stored(t, req.Stacks[0].TemplateKey)
			if got := req.Assets[0].Asset.Destinations[0].Bucket; got != c.want || !strings.Contains(body, c.want) {
				t.Errorf("the asset goes to %s and the template is %s, want %s", got, body, c.want)
			}
		})
	}
}
