package diagnosis

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestSuggestedCommandsLeadToTheStack(t *testing.T) {
	rd := Reader{Flags: []string{"--account=111111111111", "--region=us-east-1"}}
	for stack, want := range map[addrs.StackRef]string{
		{Account: "111111111111", Region: "us-east-1", Name: "web"}:       "111111111111/us-east-1/web --account=111111111111 --region=us-east-1",
		{Account: "111111111111", Region: "eu-west-1", Name: "web~Inner"}: "111111111111/eu-west-1/web --account=111111111111 --region=us-east-1",
		{Account: "222222222222", Region: "us-east-1", Name: "web"}:       "222222222222/us-east-1/web --region=us-east-1",
	} {
		if got := rd.onStack("rollback", stack); got != "slipway rollback "+want {
			t.Errorf("%s: got %q, want the arguments %q", stack, got, want)
		}
	}
}
