// Package pipes provisions AWS::Pipes::Pipe through the API of Amazon EventBridge Pipes. Cloud Control can't update a pipe that reads a
// stream or a broker, because SourceParameters is write-only and has create-only fields.
package pipes

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("pipes", []mapped.Refusal{
		{Code: "ConflictException", Of: "CreatePipe", Is: provider.KindAlreadyExists},
		{Code: "ConflictException", Is: provider.KindConflict},
	}, kind())
}

const settings = "Description DesiredState Enrichment EnrichmentParameters KmsKeyIdentifier LogConfiguration RoleArn SourceParameters Target TargetParameters"

type pipe struct{ *mapped.Resource }

func kind() mapped.Kind {
	p := pipe{&mapped.Resource{
		Type: "AWS::Pipes::Pipe", Fixed: "Name Source",
		Create: "CreatePipe", Get: "DescribePipe", Delete: "DeletePipe",
		ID: "{Name}", Key: mapped.Templates{"Name": "{id}", "resourceArn": "{arn:pipes}:pipe/{id}"},
		Attributes: mapped.Templates{
			"Arn": "{.Arn}", "CreationTime": "{.CreationTime}", "CurrentState": "{.CurrentState}", "LastModifiedTime": "{.LastModifiedTime}",
		},
		Values:  map[string]string{"StateReason": "StateReason"},
		Tags:    mapped.Tagging{At: "Tags", Add: "TagResource", Remove: "UntagResource"},
		Sending: sending,
		Reading: reading,
	}}
	update := p.Patch("UpdatePipe", settings, doc{
		"Description": "", "DesiredState": "RUNNING", "Enrichment": "", "KmsKeyIdentifier": "", "LogConfiguration": doc{"Level": "OFF"},
	})
	update.Put = whenIdle(update.Put)
	k := p.Kind(update)
	k.Stable = p.stable
	k.Read = p.read
	k.Delete = whenIdle(k.Delete)
	k.Gone = p.gone
	return k
}

// whenIdle wraps a step so that a conflict error causes a wait and a retry. The service returns that error while the pipe is changing its
// state, which can take minutes.
func whenIdle(step mapped.Step) mapped.Step {
	return func(ctx context.Context, c *call) error {
		err := step(ctx, c)
		if (sdk.Errors{}).IsKind(err, provider.KindConflict) {
			return sdk.ErrWait
		}
		return err
	}
}

// stable checks whether a pipe's create or update has finished. It can still fail late, because EventBridge Pipes checks the pipe's IAM
// role only after accepting the request.
func (p pipe) stable(ctx context.Context, c *call) (sdk.Level, error) {
	if len(c.Properties) > 0 && c.Unfinished == nil && !slices.ContainsFunc(strings.Fields(settings), c.Changed) {
		return sdk.Settled, nil // An update that changes only tags must not fail because the pipe failed earlier.
	}
	described, err := p.Describe(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	switch state := mapped.Text(described, "CurrentState"); {
	case state == "RUNNING", state == "STOPPED":
		return sdk.Settled, nil
	case strings.HasSuffix(state, "_FAILED"):
		return sdk.NotYet, mapped.Failed(state, mapped.Text(described, "StateReason"))
	}
	return sdk.Usable, nil
}

func (p pipe) gone(ctx context.Context, c *call) (bool, error) {
	described, err := p.Describe(ctx, c)
	if state := mapped.Text(described, "CurrentState"); state == "DELETE_FAILED" || state == "DELETE_ROLLBACK_FAILED" {
		return false, mapped.Failed(state, mapped.Text(described, "StateReason"))
	}
	return false, err
}

// read reads a pipe. It removes the Fn::GetAtt attributes, such as LastModifiedTime, from the returned properties, because they can change
// without an update.
func (p pipe) read(ctx context.Context, c *call) (sdk.Live, error) {
	live, err := p.Read(ctx, c)
	for name := range live.Attributes {
		delete(live.Properties, name)
	}
	return live, err
}

func reading(_ context.Context, _ *call, described doc) error {
	mapped.Default(described, "StateReason", "")
	formatTime(described, "CreationTime")
	formatTime(described, "LastModifiedTime")
	if stream, ok := sdk.Dig(described, "SourceParameters/KinesisStreamParameters").(doc); ok {
		formatTime(stream, "StartingPositionTimestamp")
	}
	return nil
}

// formatTime rewrites a field from the API's seconds since 1970 to the schema's format.
func formatTime(object doc, field string) {
	if seconds := mapped.Int(object, field); seconds > 0 {
		object[field] = time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
	}
}
