package custom

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// troubled is a function with a timeout of five minutes. Lambda rejects its first invocations with code, or they never return if code is "".
type troubled struct {
	*handlers
	code           string
	times, invoked int
}

func (f *troubled) GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	return &lambda.GetFunctionConfigurationOutput{State: types.StateInactive, Timeout: new(int32(300))}, nil
}

func (f *troubled) Invoke(ctx context.Context, in *lambda.InvokeInput, _ ...func(*lambda.Options)) (*lambda.InvokeOutput, error) {
	f.invoked++
	switch {
	case f.invoked > f.times:
		return f.handlers.Invoke(ctx, in)
	case f.code != "":
		return nil, &smithy.GenericAPIError{Code: f.code}
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// create creates a resource of a type. It returns how long that took, and the last thing that it waited for.
func (f *troubled) create(t *testing.T, typeName string) (took time.Duration, waiting string, err error) {
	p := f.provider()
	p.Functions = func(string, string) Functions { return f }
	if f.code == "" {
		p.Attend = time.Nanosecond
	}
	req := request("one", nil)
	req.Type = typeName
	began := f.clk.Now()
	progress, err := p.Create(t.Context(), req)
	for err == nil && !progress.Done {
		waiting = progress.Waiting
		f.clk.Advance(progress.RetryAfter)
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}
	return f.clk.Now().Sub(began), waiting, err
}

func TestAFunctionThatIsNotReadyIsInvokedAgain(t *testing.T) {
	for _, code := range awscall.NotReadyCodes() {
		f := &troubled{handlers: newHandlers(inline), code: code, times: 60}
		if _, waiting, err := f.create(t, "Custom::Thing"); err != nil || len(f.events) != 1 || !strings.Contains(waiting, "preparing") {
			t.Errorf("%s: got %v after %d requests, and the wait said %q", code, err, len(f.events), waiting)
		}
	}
	f := &troubled{handlers: newHandlers(inline), code: "ResourceNotReadyException", times: 1000}
	if took, _, err := f.create(t, "Custom::Thing"); provider.KindOf(err) != provider.KindTimeout || took != awscall.ReadyTimeout {
		t.Errorf("a function that is never ready: got %v after %s", err, took)
	}
}

func TestOnlyTheCDKsHandlersRunAgainAfterASilentTimeout(t *testing.T) {
	const log = "may have crashed, which the log group /aws/lambda/handler would show"
	for _, c := range []struct {
		typeName        string
		silent, invoked int
		least           time.Duration
		fails           bool
	}{
		{"Custom::CDKBucketDeployment", 1, 2, 5 * time.Minute, false},
		{"Custom::S3AutoDeleteObjects", 2, 3, 10 * time.Minute, false},
		{"Custom::LogRetention", 9, 3, 15 * time.Minute, true},
		{"Custom::Migration", 1, 1, time.Hour, true},
	} {
		f := &troubled{handlers: newHandlers(inline), times: c.silent}
		took, waiting, err := f.create(t, c.typeName)
		if (err != nil) != c.fails || f.invoked != c.invoked || took < c.least || took > c.least+3*time.Minute {
			t.Errorf("%+v: got %v after %d invocations in %s", c, err, f.invoked, took)
		}
		if err != nil && (!strings.Contains(err.Error(), log) || !strings.Contains(waiting, log)) {
			t.Errorf("%s: the wait says %q and the error %q, want %q in both", c.typeName, waiting, err, log)
		}
	}
}

func TestOnlyTheCDKsHandlersCanReportThrottling(t *testing.T) {
	for typeName, want := range map[string]provider.Kind{"Custom::LogRetention": provider.KindThrottled, "Custom::Thing": provider.KindFailed} {
		h := newHandlers(func(*handlers, event) (string, bool) { return `{"Status":"FAILED","Reason":"Rate exceeded"}`, false })
		req := request("one", nil)
		req.Type = typeName
		if _, err := runStep(t, h, req, create); provider.KindOf(err) != want {
			t.Errorf("%s: got %s, want %s", typeName, provider.KindOf(err), want)
		}
	}
}
