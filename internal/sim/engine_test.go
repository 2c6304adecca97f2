package sim

import (
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// notSimulated lists the engine fields that the simulation never sets. Each value explains why.
var notSimulated = map[string]string{
	"Lookups":        "no template needs a lookup",
	"CloudFormation": "no history migrates a stack",
	"Macros":         "no template has a transform",
	"Templates":      "the templates of nested stacks are in the cloud assembly",
	"CustomCleaner":  "the simulated handlers store no responses",
	"Roles":          "no stack has an execution role",
	"AssetTargets":   "the simulated publisher needs no bucket",
	"AssetPublished": "the simulated callers omit no asset",
	"RegisterBucket": "the simulated publisher has no bucket to register in",
	"Judge":          "no command has plan policies",
	"CallerARN":      "the simulated command lines have no IAM identity",
	"StateFormat":    "new stacks get the default format",
	"StartRollout":   "no upload has a flow; package planewalk plays those",
	"Closed":         "the simulated accounts behave like AWS, and not like the sandbox",
}

func TestEveryFieldOfTheEngineIsSimulatedOrListed(t *testing.T) {
	set := map[string]bool{}
	synctest.Test(t, func(*testing.T) {
		for seed := range uint64(50) {
			w := newWorld(seed, Options{})
			for field, value := range reflect.ValueOf(w.executionHost.engine(w.process("test"))).Elem().Fields() {
				set[field.Name] = set[field.Name] || !value.IsZero()
			}
		}
	})
	for field := range reflect.TypeFor[run.Engine]().Fields() {
		_, listed := notSimulated[field.Name]
		if field.IsExported() && set[field.Name] == listed {
			t.Errorf("Engine.%s must be either simulated or listed in notSimulated: simulated is %t, listed is %t", field.Name, set[field.Name], listed)
		}
	}
}
