//go:build emulators

package endtoend

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

func TestAnUploadWithAFlowIsRolledOut(t *testing.T) {
	m := merges{newRolloutFixture(t), "Uploaded" + randomHex(3)}
	m.setPolicy(`{"version":1,"rules":[
		{"inboxes":["flows"],"stacks":["Uploaded*"],"commands":["deploy","destroy"],
			"roles":[{"arn":"arn:aws:iam::` + account + `:role/` + install.RoleName(m.prefix, region) + `"}]},
		{"principals":["*"],"stacks":["Uploaded*"],"commands":["approve"]}]}`)
	const steps = `{type: deploy, environment: production}, {type: approval}, {type: destroy, environment: production}`

	forbidden := m.uploadFlow("zero", steps+`, {type: probe, url: "https://shop.acme.test"}`)
	_, stderr, code := slipwayIn(t, m.home, m.prefix, "runs", "watch", "--object-version", forbidden)
	if code != 1 || !strings.Contains(strings.Join(strings.Fields(string(stderr)), " "), "the flow has a probe") {
		t.Errorf("watching a forbidden upload has exited with %d, want 1 and the cause:\n%s", code, stderr)
	}

	version := m.uploadFlow("one", steps)
	waiting := m.rollout("WAITING", "watch", "--object-version", version, "--until-approval")
	m.productionHas("one")

	m.rollout("", "approve", waiting.ID, "--yes")
	if ended := m.rollout("SUCCEEDED", "watch", "--object-version", version); ended.ID != waiting.ID {
		t.Errorf("the upload has started the rollouts %s and %s", waiting.ID, ended.ID)
	}
	if _, err := ssm.NewFromConfig(m.cfg).GetParameter(t.Context(), &ssm.GetParameterInput{Name: &m.name}); err == nil {
		t.Error("the flow's destroy step has left the parameter")
	}
}

// uploadFlow uploads a version of the app with a flow, and returns the archive's object version.
func (m merges) uploadFlow(version, steps string) string {
	m.Helper()
	dir := assemblyDir(m.T, m.name, `{"Resources":{"Version":{"Type":"AWS::SSM::Parameter",
		"Properties":{"Name":"`+m.name+`","Type":"String","Value":"`+version+`"}}}}`)
	m.must(os.WriteFile(filepath.Join(dir, "slipway.json"), []byte(`{"version": 1, "flow": "flow.yaml"}`), 0o600))
	m.must(os.WriteFile(filepath.Join(dir, "flow.yaml"), []byte(`{environments: {production: {}}, steps: [`+steps+`]}`), 0o600))

	out, err := s3store.NewClient(m.cfg, "").PutObject(m.Context(), &s3.PutObjectInput{
		Bucket: &m.descriptor.UploadsBucket, Key: new("inbox/flows/app.zip"), Body: bytes.NewReader(zipped(m.T, &assembly.Assembly{Dir: dir})),
	})
	m.must(err)
	return *out.VersionId
}
