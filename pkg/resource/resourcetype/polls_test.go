package resourcetype

import (
	"testing"
	"time"
)

func TestTheEndOfAnOperationIsNoticedWithinATenthOfItsTime(t *testing.T) {
	for _, typeName := range []string{"AWS::Lambda::Function", "AWS::DynamoDB::Table", "AWS::EC2::NatGateway"} {
		for takes := time.Duration(0); takes < 10*time.Minute; takes += 130 * time.Millisecond {
			late := NoticedAfter(typeName, takes) - takes
			if most := min(max(takes/10, 500*time.Millisecond), 5*time.Second); late < 0 || late > most {
				t.Fatalf("%s that takes %s is noticed %s late, want at most %s", typeName, takes, late, most)
			}
		}
	}
}

func TestAServiceWithALowRateLimitIsPolledLessOften(t *testing.T) {
	for _, typeName := range []string{"AWS::Route53::RecordSet", "AWS::Lambda::EventSourceMapping", "AWS::ApiGatewayV2::VpcLink", "AWS::Logs::LogGroup"} {
		polls := 0
		for waited := time.Duration(0); waited < time.Minute; waited += PollPause(typeName, waited) {
			polls++
		}
		if polls > 10 {
			t.Errorf("%s is polled %d times in its first minute, want at most 10", typeName, polls)
		}
	}
}
