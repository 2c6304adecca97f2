package services

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const lambdaMapping = "AWS::Lambda::EventSourceMapping"

// runMappingUpdate checks that an update of an event source mapping sends one request, which meets the conditions in sends.
func runMappingUpdate(t *testing.T, req provider.Request, sends string) {
	t.Helper()

	// Lambda reads a missing destination back as an empty OnFailure.
	read := exchange{"GetEventSourceMapping", "", `{"State":"Enabled","DestinationConfig":{"OnFailure":{}}}`}
	runScript(t, req, "", exchange{"UpdateEventSourceMapping", sends, "{}"}, read, read, exchange{"ListTags", "", "{}"})
}

// readLambdaMapping returns the properties that a read reports if Lambda sends the given response.
func readLambdaMapping(t *testing.T, previous, desired, response string) map[string]any {
	t.Helper()

	lambda := func(*http.Request, string) (int, string) { return http.StatusOK, response }
	p := sdktest.Provider(t, setOf(lambdaMapping), lambdaMapping, clocktest.NewFake(time.Unix(1e9, 0)), lambda)
	req := updating(lambdaMapping, "m", previous, desired)
	req.Region = "eu-west-1"

	live, err := p.Read(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	return live.Properties
}

func TestAMappingLosesItsFailureDestination(t *testing.T) {
	const withQueue = `{"DestinationConfig":{"OnFailure":{"Destination":"arn:aws:sqs:eu-west-1:123456789012:failures"}}}`

	for name, req := range map[string]provider.Request{
		"the property is removed":       updating(lambdaMapping, "m", withQueue, `{}`),
		"the property is empty":         updating(lambdaMapping, "m", withQueue, `{"DestinationConfig":{}}`),
		"OnFailure is empty":            updating(lambdaMapping, "m", withQueue, `{"DestinationConfig":{"OnFailure":{}}}`),
		"a rollback reverts the change": rollingBack(lambdaMapping, "m", withQueue, `{}`),
	} {
		t.Run(name, func(t *testing.T) {
			runMappingUpdate(t, req, `{"DestinationConfig":{"OnFailure":{"Destination":""}}}`)
		})
	}

	t.Run("another change sends no destination", func(t *testing.T) {
		runMappingUpdate(t, updating(lambdaMapping, "m", `{}`, `{"BatchSize":5}`), "!DestinationConfig")
	})
}

func TestAMappingResetsWhatCloudFormationResets(t *testing.T) {
	const (
		queue  = `"EventSourceArn":"arn:aws:sqs:eu-west-1:123456789012:jobs"`
		stream = `"EventSourceArn":"arn:aws:kinesis:eu-west-1:123456789012:stream/orders"`
	)

	for name, test := range map[string]struct{ source, removed, sends string }{
		"a disabled mapping is enabled": {queue, `"Enabled":false`, `{"Enabled":true}`},
		"the batch size of a queue":     {queue, `"BatchSize":5`, `{"BatchSize":10}`},
		"the batch size of a stream":    {stream, `"BatchSize":5`, `{"BatchSize":100}`},
		"batches are no longer split":   {stream, `"BisectBatchOnFunctionError":true`, `{"BisectBatchOnFunctionError":false}`},
	} {
		t.Run(name, func(t *testing.T) {
			runMappingUpdate(t, updating(lambdaMapping, "m", "{"+test.source+","+test.removed+"}", "{"+test.source+"}"), test.sends)
		})
	}
}

func TestRemovingADefaultValueSendsNothingToLambda(t *testing.T) {
	for name, req := range map[string]provider.Request{
		"a function's memory": updating("AWS::Lambda::Function", "f", `{"Code":{"S3Key":"k"},"MemorySize":128}`, `{"Code":{"S3Key":"k"}}`),
		"an enabled mapping":  updating(lambdaMapping, "m", `{"EventSourceArn":"arn:q","Enabled":true}`, `{"EventSourceArn":"arn:q"}`),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, _ string) (int, string) {
				if !strings.HasPrefix(call, http.MethodGet) {
					t.Errorf("the update sends %s", call)
				}
				return http.StatusOK, `{"State":"Enabled","Configuration":{"State":"Active"}}`
			}}.Follow(t)
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestARollbackRestoresTheSettingsThatAMappingHad(t *testing.T) {
	req := rollingBack(lambdaMapping, "m", `{"BatchSize":5,"Enabled":true}`, `{}`)
	req.Former = sdktest.Object(`{"BatchSize":7,"Enabled":false}`)

	read := exchange{"GetEventSourceMapping", "", `{"State":"Disabled","BatchSize":7}`}
	runScript(t, req, "", exchange{"UpdateEventSourceMapping", `"BatchSize":7 "Enabled":false`, "{}"}, read, read, exchange{"ListTags", "", "{}"})
}

func TestADisabledMappingReadsAsDisabledWhileLambdaChangesIt(t *testing.T) {
	const disabled = `{"Enabled":false}`

	for name, test := range map[string]struct {
		previous, desired, state string
		enabled                  bool
	}{
		"it is being created":                    {`{}`, disabled, "Creating", false},
		"another setting is being updated":       {disabled, `{"Enabled":false,"BatchSize":5}`, "Updating", false},
		"a drift check meets an update":          {disabled, `{}`, "Updating", false},
		"an update enables it":                   {disabled, `{"BatchSize":5}`, "Updating", true},
		"the next update is about to disable it": {`{}`, disabled, "Updating", true},
		"somebody has enabled it":                {disabled, `{}`, "Enabled", true},
	} {
		t.Run(name, func(t *testing.T) {
			live := readLambdaMapping(t, test.previous, test.desired, `{"State":"`+test.state+`"}`)

			if live["Enabled"] != test.enabled {
				t.Errorf("Enabled reads %v, want %v", live["Enabled"], test.enabled)
			}
		})
	}
}

func TestAMappingThatWasMovedToAnAliasReadsThatAlias(t *testing.T) {
	live := readLambdaMapping(t, `{"FunctionName":"worker"}`, `{}`, `{"FunctionArn":"arn:aws:lambda:eu-west-1:123456789012:function:worker:live"}`)

	if live["FunctionName"] != "worker:live" {
		t.Errorf("FunctionName reads %v, want worker:live", live["FunctionName"])
	}
}

func TestCodeSigningIsEnforcedOnlyWhileTheCodeIsSigned(t *testing.T) {
	const (
		unsigned = `{"Code":{"S3Bucket":"b","S3Key":"plain"}}`
		signed   = `{"Code":{"S3Bucket":"b","S3Key":"signed"},"CodeSigningConfigArn":"arn:config"}`
	)
	code := exchange{"UpdateFunctionCode", "", "{}"}
	active := exchange{"GetFunction", "", `{"Configuration":{"State":"Active","LastUpdateStatus":"Successful"}}`}

	t.Run("the configuration is added after the code", func(t *testing.T) {
		runScript(t, updating("AWS::Lambda::Function", "f", unsigned, signed), "",
			code, active, exchange{"PutFunctionCodeSigningConfig", "arn:config", "{}"}, active,
			exchange{"GetFunctionCodeSigningConfig", "", `{"CodeSigningConfigArn":"arn:config"}`})
	})
	t.Run("a rollback removes it before the code", func(t *testing.T) {
		runScript(t, rollingBack("AWS::Lambda::Function", "f", signed, unsigned), "",
			exchange{"DeleteFunctionCodeSigningConfig", "", "{}"}, code, active, exchange{"GetFunctionCodeSigningConfig", "", "{}"})
	})
}
