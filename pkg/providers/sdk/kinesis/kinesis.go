// Package kinesis provisions the streams of Amazon Kinesis through its own API.
package kinesis

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type doc = mapped.Doc

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("kinesis", []mapped.Refusal{
		{Code: "ResourceInUseException", Of: "Create", Is: provider.KindAlreadyExists},
		{Code: "ResourceInUseException", Is: provider.KindConflict},
		{Code: "KMSThrottlingException", Is: provider.KindThrottled},
		{Code: "InvalidArgumentException", Is: provider.KindInvalid},
	}, stream())
}

// stream provisions a Kinesis stream. It waits until the stream is active, even with --no-wait. Until then, a stream accepts no other
// change, and a new stream accepts no consumer.
func stream() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Kinesis::Stream", Fixed: "Name", Renames: sdk.Renames{"Name": "StreamName"},
		Create: "CreateStream", Get: "DescribeStreamSummary", At: "StreamDescriptionSummary", Delete: "DeleteStream",
		ID:         "{Name}",
		Key:        mapped.Templates{"StreamName": "{id}", "StreamARN": "{arn:kinesis}:stream/{id}", "EnforceConsumerDeletion": "true", "Limit": "50"},
		Attributes: mapped.Templates{"Arn": "{.StreamARN}"},
		Values:     map[string]string{"WarmThroughputObject": "WarmThroughput"},
		Tags:       mapped.Tagging{Get: "ListTagsForStream", At: "Tags", Add: "AddTagsToStream", Remove: "RemoveTagsFromStream"},
		Unhandled:  mapped.Unhandled("MaxRecordSizeInKiB RecordDistributionStrategy WarmThroughputMiBps", "rare"),
		Sending: func(_ context.Context, _ *mapped.Call, in doc) error {
			if modeOf(in) == provisioned {
				mapped.Default(in, "ShardCount", 1)
			}
			return nil
		},
		Reading: func(_ context.Context, _ *mapped.Call, s doc) error {
			if modeOf(s) == provisioned {
				s["ShardCount"] = s["OpenShardCount"]
			}
			if s["EncryptionType"] == "KMS" {
				s["StreamEncryption"] = doc{"EncryptionType": "KMS", "KeyId": s["KeyId"]}
			}
			s["DesiredShardLevelMetrics"] = sdk.Models(metricsOf(s, liveMetrics))
			return nil
		},
	}
	facet := func(properties string, created bool, next func(want, live doc) change) mapped.Facet {
		return mapped.Facet{Properties: strings.Fields(properties), Created: created, Settle: true, Put: func(ctx context.Context, c *mapped.Call) error {
			live, err := r.Describe(ctx, c)
			if err != nil {
				return err
			}
			if live["StreamStatus"] != "ACTIVE" {
				return sdk.ErrAgain
			}
			due := next(c.Properties, live)
			if due.operation == "" {
				return nil
			}
			if err = r.Do(ctx, c, due.operation, due.in); err != nil {
				return dailyLimit(c, due, err)
			}
			c.Note("sent", due.String())
			c.Note("unseen", "")
			if due.more {
				return sdk.ErrAgain
			}
			return nil
		}}
	}
	k := r.Kind(facet("StreamModeDetails ShardCount", true, capacity), facet("RetentionPeriodHours", false, retention),
		facet("StreamEncryption", false, encryption), facet("DesiredShardLevelMetrics", false, monitoring))
	k.Gone = r.Gone
	k.Deadline = 4 * time.Hour
	k.Stable = func(ctx context.Context, c *mapped.Call) (sdk.Level, error) {
		if s, err := r.Describe(ctx, c); s["StreamStatus"] != "ACTIVE" || isStale(c, s) {
			return sdk.NotYet, err
		}
		return sdk.Settled, nil
	}
	return k
}

// change is the next call that moves a stream toward its desired state. The `more` field is true if further calls are needed.
type change struct {
	operation string
	in        doc
	more      bool
}

func (c change) String() string { return c.operation + sdk.Text(c.in) }

// isStale reports whether the live settings are stale. After a change, Kinesis briefly keeps reporting the stream as active, with its old
// settings.
func isStale(c *mapped.Call, live doc) bool {
	for _, next := range []func(want, live doc) change{capacity, retention, encryption, monitoring} {
		if next(c.Properties, live).String() == c.Noted("sent") {
			return c.Since("unseen") < 30*time.Second
		}
	}
	return false
}

const provisioned = "PROVISIONED"

func modeOf(s doc) string { return cmp.Or(mapped.Text(s, "StreamModeDetails/StreamMode"), provisioned) }

// dailyLimit ends the retries of a change of mode after a minute. Kinesis reports its daily limit in the same words as throttling.
func dailyLimit(c *mapped.Call, due change, err error) error {
	switch {
	case due.operation != "UpdateStreamMode" || !sdk.Says(err, "Rate exceeded for stream"):
		return err
	case c.Since("mode refused") < time.Minute:
		return sdk.ErrWait
	}
	return sdk.Invalid("Kinesis changes the mode of a stream only twice in 24 hours: keep the current StreamMode until then")
}

// capacity returns the next change of the stream mode or shard count. One call can at most double or halve the shards.
// https://docs.aws.amazon.com/kinesis/latest/APIReference/API_UpdateShardCount.html
func capacity(want, live doc) change {
	to := mapped.Int(want, "ShardCount")
	open := mapped.Int(live, "OpenShardCount")
	switch {
	case modeOf(want) != modeOf(live):
		return change{"UpdateStreamMode", doc{"StreamModeDetails": doc{"StreamMode": modeOf(want)}}, to > 0}
	case to == 0 || to == open:
		return change{}
	}
	next := min(max(to, (open+1)/2), 2*open)
	return change{"UpdateShardCount", doc{"TargetShardCount": next, "ScalingType": "UNIFORM_SCALING"}, next != to}
}

func retention(want, live doc) change {
	const hours = "RetentionPeriodHours"
	switch to := cmp.Or(mapped.Int(want, hours), 24); {
	case to > mapped.Int(live, hours):
		return change{operation: "IncreaseStreamRetentionPeriod", in: doc{hours: to}}
	case to < mapped.Int(live, hours):
		return change{operation: "DecreaseStreamRetentionPeriod", in: doc{hours: to}}
	}
	return change{}
}

func encryption(want, live doc) change {
	switch key, on := mapped.Text(want, "StreamEncryption/KeyId"), live["EncryptionType"] == "KMS"; {
	case key == "" && on:
		return change{operation: "StopStreamEncryption", in: doc{"EncryptionType": "KMS", "KeyId": live["KeyId"]}}
	case key != "" && (!on || key != live["KeyId"]):
		return change{operation: "StartStreamEncryption", in: mapped.Object(want, "StreamEncryption")}
	}
	return change{}
}

const liveMetrics = "EnhancedMonitoring/0/ShardLevelMetrics"

func metricsOf(s doc, path string) []string {
	names := sdk.Texts(mapped.List(s, path))
	if slices.Contains(names, "ALL") {
		names = strings.Fields("IncomingBytes IncomingRecords IteratorAgeMilliseconds OutgoingBytes OutgoingRecords " +
			"ReadProvisionedThroughputExceeded WriteProvisionedThroughputExceeded")
	}
	slices.Sort(names)
	return names
}

func monitoring(want, live doc) change {
	to := metricsOf(want, "DesiredShardLevelMetrics")
	have := metricsOf(live, liveMetrics)
	switch on, off := sdk.Without(to, have), sdk.Without(have, to); {
	case len(off) > 0:
		return change{"DisableEnhancedMonitoring", doc{"ShardLevelMetrics": off}, len(on) > 0}
	case len(on) > 0:
		return change{operation: "EnableEnhancedMonitoring", in: doc{"ShardLevelMetrics": on}}
	}
	return change{}
}
