package services

import "testing"

const pipeType = "AWS::Pipes::Pipe"

func pipeIs(state string) exchange {
	return exchange{"DescribePipe", "", `{"Name":"p","CurrentState":"` + state + `","StateReason":"the reason"}`}
}

func TestWhatAnUpdateOfAPipeSends(t *testing.T) {
	const (
		stream = `"SourceParameters":{"DynamoDBStreamParameters":{"StartingPosition":"LATEST"`
		queue  = `"Target":"arn:aws:sqs:eu-west-1:123456789012:q"`
		group  = `,"TargetParameters":{"SqsQueueParameters":{"MessageGroupId":"g"}}`
	)
	for _, c := range []struct{ name, from, to, sends string }{
		{"a description, without the parameters", stream + `}}`, stream + `}},"Description":"d"`, `{"Description":"d","RoleArn":"r"}`},
		{"parameters, without their create-only fields", stream + `}}`, stream + `,"BatchSize":5}}`, `{"DynamoDBStreamParameters":{"BatchSize":5}}`},
		{"no filters for a removed filter", queue + `,"SourceParameters":{"FilterCriteria":{"Filters":[{"Pattern":"{}"}]}}`, queue, `{"FilterCriteria":{"Filters":[]}}`},
		{"an empty text for a removed template", queue + `,"TargetParameters":{"InputTemplate":"t"}`, queue, `{"InputTemplate":""}`},
		{"an empty object for removed parameters", queue + group, queue, `{"SqsQueueParameters":{}}`},
		{"nothing for those of a former target", queue + group, `"Target":"arn:aws:sns:eu-west-1:123456789012:t"`, `sns !Parameters`},
	} {
		t.Run(c.name, func(t *testing.T) {
			runScript(t, updating(pipeType, "p", `{"RoleArn":"r",`+c.from+`}`, `{"RoleArn":"r",`+c.to+`}`), "",
				exchange{"UpdatePipe", c.sends, "{}"}, pipeIs("UPDATING"), pipeIs("RUNNING"), pipeIs("RUNNING"))
		})
	}
}

func TestAPipeIsPolledThroughItsStates(t *testing.T) {
	runScript(t, creating(pipeType, `{"Name":"p","RoleArn":"r","Source":"s","Target":"t"}`), "the reason",
		exchange{"CreatePipe", "", "{}"}, pipeIs("CREATING"), pipeIs("CREATE_FAILED"))
	runScript(t, updating(pipeType, "p", `{"RoleArn":"a"}`, `{"RoleArn":"b"}`), "the reason", exchange{"UpdatePipe", "", "{}"}, pipeIs("UPDATE_FAILED"))
	runScript(t, updating(pipeType, "p", `{}`, `{"Tags":{"a":"1"}}`), "", exchange{"TagResource", "", "{}"}, pipeIs("UPDATE_FAILED"))
	busy := times(15, exchange{"DeletePipe", "", jsonError("ConflictException")})
	runScript(t, deleting(pipeType, "p", ""), "the reason", append(busy, exchange{"DeletePipe", "", "{}"}, pipeIs("DELETING"), pipeIs("DELETE_FAILED"))...)
}
