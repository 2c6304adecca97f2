package diagnosis

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestSuggestedCommandsLeadToTheStack(t *testing.T) {
	own := runlog.StackRef{Account: "1", Region: "us", Name: "web"}
	other, europe := runlog.StackRef{Account: "2", Region: "us", Name: "web"}, runlog.StackRef{Account: "1", Region: "eu", Name: "web"}
	direct, plane := Home{Account: "1", Region: "us"}, Home{Account: "1", Region: "us", PlaneRegion: "us"}
	for _, c := range []struct {
		name  string
		home  Home
		among []runlog.StackRef
		want  string
	}{
		{"at home", plane, []runlog.StackRef{own}, "--account=1"},
		{"in another account", direct, []runlog.StackRef{other}, "--account=2"},
		{"in another region, which the state shows", direct, []runlog.StackRef{europe}, "--account=1"},
		{"in one of two regions", direct, []runlog.StackRef{europe, own}, "--account=1 --region=eu"},
		{"outside the control plane's region", plane, []runlog.StackRef{europe}, "--account=1 --region=eu --plane-region=us"},
	} {
		to := Reader{Home: c.home, Flags: []string{"--account=1"}, stacks: *addrs.Of(c.among...)}
		if got := to.onState("rollback", c.among[0]); got != "slipway rollback web "+c.want {
			t.Errorf("%s: got %q, want the flags %q", c.name, got, c.want)
		}
	}
}
