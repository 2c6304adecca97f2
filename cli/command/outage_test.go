package command

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// perimeter is the network in front of a fake AWS. It can block Kinesis.
type perimeter struct {
	next http.RoundTripper
	// blocked refuses every connection. If cutsWrites is true too, a create first reaches AWS, and loses its response.
	blocked, cutsWrites atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (p *perimeter) RoundTrip(r *http.Request) (*http.Response, error) {
	target := r.Header.Get("X-Amz-Target")
	switch {
	case !strings.HasPrefix(target, "Kinesis") || !p.blocked.Load():
		return p.next.RoundTrip(r)
	case p.cutsWrites.Load() && strings.HasSuffix(target, ".CreateStream"):
		p.cutsWrites.Store(false)
		_, err := p.next.RoundTrip(r)
		return nil, errors.Join(err, errors.New("connection reset"))
	case p.cutsWrites.Load():
		return p.next.RoundTrip(r)
	}

	refusing := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("connection refused") }}
	return refusing.RoundTrip(r)
}

func TestAnOperationWithoutAConnectionFailsInAboutThreeMinutes(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		in.perimeter.blocked.Store(true)
		deploy := in.hang(deployIncident)
		time.Sleep(2 * time.Minute)

		deploy.ends(ExitFailed).Has("NotConnected", "no connection to aws.invalid").Lacks("may have had its effect")
		in.run(ExitDone, "diagnose Shop").Has("the service's endpoint can't be reached").Lacks("stabilize")
	})
}

func TestAnUpdateWithoutAConnectionNeedsNoRevert(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		in.stall(false)
		in.run(ExitDone, deployIncident)
		testfiles.Write(in, "app", "Shop.json", `{"Resources": {"Slow": {"Type": "AWS::Kinesis::Stream", "Properties": {"Name": "slow", "RetentionPeriodHours": 48}}}}`)

		in.perimeter.blocked.Store(true)
		deploy := in.hang(deployIncident)
		time.Sleep(150 * time.Second)

		deploy.ends(ExitFailed).Has("NotConnected", "rolled back after 1 failed")
	})
}

func TestACancellationEndsAnOperationWithoutAConnection(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		in.perimeter.blocked.Store(true)
		deploy := in.hang(deployIncident)
		in.run(ExitDone, "cancel Shop")

		deploy.ends(ExitFailed).Has("CANCELLED", "no connection to aws.invalid")
	})
}

func TestACreateThatHadAConnectionOutwaitsAnOutage(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		in.stall(false)
		in.perimeter.blocked.Store(true)
		in.perimeter.cutsWrites.Store(true)
		deploy := in.hang(deployIncident)
		time.Sleep(4 * time.Minute)

		in.perimeter.blocked.Store(false)
		deploy.ends(ExitDone).Has("1 created").Lacks("NotConnected")
	})
}

func TestARollbackWaitsForTheLock(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(ExitFailed, "rollback Shop --yes --wait-for-lock 20s").Has("another run has its lock")

		rollback := in.hang("rollback Shop --yes --wait-for-lock 10m")
		in.run(ExitDone, "cancel Shop")
		deploy.ends(ExitFailed)
		in.stall(false)

		rollback.ends(ExitDone).Has("1 deleted", "Waiting for up to 10m")
	})
}

func TestEveryViewNamesAnUnfinishedResource(t *testing.T) {
	inEachIncident(t, pendingStream, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.run(ExitDone, "cancel Shop")
		deploy.ends(ExitFailed)

		in.run(ExitDone, "diagnose Shop").Has("the run has left Slow unfinished; AWS goes on")
		in.run(ExitDone, "drift Shop").Has("1 unchecked", "its create is unfinished").Lacks("1 in sync")
		show := in.start("state show Shop" + directMode).ends(ExitDone).Has("Unfinished: Slow.")

		in.stall(false)
		in.start(advisedIn(show, "rollback") + " --yes").ends(ExitDone)
	})
}

func TestExpiredKeysNameBothWaysOutOfTheDeploysThatHaveBegun(t *testing.T) {
	event := func(kind runlog.EventType, stack string, result runlog.Result) runlog.Event {
		return runlog.Event{Type: kind, Command: runlog.CommandDeploy, Account: "111122223333", Region: "eu-west-1", Stack: stack, Result: result}
	}
	var begun begunDeploys
	begun.Events([]runlog.Event{
		event(runlog.RunStarted, "", ""),
		event(runlog.RunStarted, "Data", ""), event(runlog.RunFinished, "Data", runlog.ResultSucceeded),
		event(runlog.RunStarted, "Web", ""), event(runlog.RunStarted, "Web~Inner", ""),
	})

	c := &change{backend: &backend{plane: planeWithoutCapabilities{}}, command: runlog.CommandDeploy}
	advice := expiredCredentialsAdvice([]*assembly.Stack{{Name: "Data"}, {Name: "Web"}, {Name: "Later"}}, begun.stacks, "RUN", c)

	clitest.Output(t, advice.Plain).Has("To go forward, repeat the command.", "`slipway rollback 111122223333/eu-west-1/Web`")
}

type planeWithoutCapabilities struct{ plane.Plane }

func (planeWithoutCapabilities) Capabilities() (none plane.Capabilities) { return none }
