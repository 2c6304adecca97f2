package services

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAnotherTypeForAStoppedInstance(t *testing.T) {
	is := func(state, instanceType string) exchange {
		return exchange{"DescribeInstances", "", `<R><reservationSet><item><instancesSet><item><instanceType>` + instanceType +
			`</instanceType><instanceState><name>` + state + `</name></instanceState></item></instancesSet></item></reservationSet></R>`}
	}
	request := func() provider.Request {
		return updating("AWS::EC2::Instance", "i", `{"InstanceType": "t3.nano"}`, `{"InstanceType": "t3.micro"}`)
	}
	before := is("stopped", "t3.nano")
	modify := exchange{"ModifyInstanceAttribute", "InstanceType.Value=t3.micro", ""}
	stopped := is("stopped", "t3.micro")
	running := is("running", "t3.micro")
	restart := []exchange{before, modify, {"StartInstances", "", ""}, running, running}

	t.Run("leaves it stopped if its owner has stopped it", func(t *testing.T) {
		progress, err := dialogue{}.play(t, request(), before, modify, stopped, stopped)
		if err != nil {
			t.Fatal(err)
		}

		if !strings.Contains(progress.Warning, "stays stopped") {
			t.Errorf("the warning is %q, want it to say that the instance stays stopped", progress.Warning)
		}
	})
	t.Run("starts it after an interrupted call", func(t *testing.T) {
		req := request()
		req.Repeat = true
		runScript(t, req, "", restart...)
	})
	t.Run("leaves it stopped in a retry and a rollback that know that it was", func(t *testing.T) {
		for _, rollback := range []bool{false, true} {
			req := request()
			req.WasStopped = true
			req.Undoing = rollback
			req.Repeat = !rollback
			runScript(t, req, "", before, modify, stopped, stopped)
		}
	})
	t.Run("starts it in a rollback", func(t *testing.T) {
		req := request()
		req.Undoing = true
		runScript(t, req, "", restart...)
	})
}
