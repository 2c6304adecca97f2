//go:build emulators

package everyday

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const (
	twinRegion  = "eu-west-1"
	twinAccount = "222222222222"
)

func isTwin(stack addrs.StackRef) bool {
	return stack.Region == twinRegion || stack.Account == twinAccount
}

// addTwins gives each stack of the app two stacks of the same name, in another region and in another account. Each has one queue.
func (w workspace) addTwins() {
	const template = "twin.template.json"
	w.check(os.WriteFile(w.path("cdk.out", template), []byte(`{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue"}}}`), 0o644))
	var manifest map[string]any
	w.check(json.Unmarshal(must(os.ReadFile(w.path("cdk.out", "manifest.json"))), &manifest))
	artifacts := manifest["artifacts"].(map[string]any)
	for id, value := range maps.Clone(artifacts) {
		artifact := value.(map[string]any)
		if artifact["type"] != "aws:cloudformation:stack" {
			continue
		}
		name, _ := artifact["properties"].(map[string]any)["stackName"].(string)
		for suffix, environment := range map[string]string{"Region": "unknown-account/" + twinRegion, "Account": twinAccount + "/us-east-1"} {
			artifacts[id+suffix] = map[string]any{
				"type": artifact["type"], "environment": "aws://" + environment,
				"properties": map[string]string{"stackName": cmp.Or(name, id), "templateFile": template},
			}
		}
	}
	w.check(os.WriteFile(w.path("cdk.out", "manifest.json"), must(json.Marshal(manifest)), 0o644))
}
