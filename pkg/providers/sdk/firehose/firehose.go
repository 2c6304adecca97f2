// Package firehose provisions the delivery streams of Amazon Data Firehose through its own API.
package firehose

import (
	"cmp"
	"context"
	"strings"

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
	return mapped.Service("firehose", []mapped.Refusal{
		{Code: "ResourceInUseException", Of: "Create", Is: provider.KindAlreadyExists},
		{Code: "ResourceInUseException", Is: provider.KindConflict},
		// The denied principal in this error is the stream's IAM role, not the caller. The role's policy may not have propagated yet.
		{Code: "InvalidArgumentException", Saying: "is not authorized to", Is: provider.KindPropagation},
		{Code: "InvalidArgumentException", Is: provider.KindInvalid},
	}, deliveryStream())
}

const (
	destinations = "ExtendedS3DestinationConfiguration HttpEndpointDestinationConfiguration S3DestinationConfiguration"
	encryption   = "DeliveryStreamEncryptionConfigurationInput"
	encrypted    = "DeliveryStreamEncryptionConfiguration"
)

type stream struct{ *mapped.Resource }

func deliveryStream() mapped.Kind {
	r := stream{&mapped.Resource{
		Type:   "AWS::KinesisFirehose::DeliveryStream",
		Fixed:  "DeliveryStreamName DeliveryStreamType DirectPutSourceConfiguration KinesisStreamSourceConfiguration MSKSourceConfiguration",
		Create: "CreateDeliveryStream", Get: "DescribeDeliveryStream", At: "DeliveryStreamDescription", Delete: "DeleteDeliveryStream",
		ID: "{DeliveryStreamName}", Key: mapped.Templates{"DeliveryStreamName": "{id}", "AllowForceDelete": "true"},
		Attributes: mapped.Templates{"Arn": "{.DeliveryStreamARN}"}, Reading: reading,
		Tags: mapped.Tagging{Get: "ListTagsForDeliveryStream", At: "Tags", Add: "TagDeliveryStream", Remove: "UntagDeliveryStream"},
		Unhandled: mapped.Unhandled("AmazonOpenSearchServerlessDestinationConfiguration AmazonopensearchserviceDestinationConfiguration "+
			"DatabaseSourceConfiguration ElasticsearchDestinationConfiguration IcebergDestinationConfiguration RedshiftDestinationConfiguration "+
			"SnowflakeDestinationConfiguration SplunkDestinationConfiguration", "rare"),
	}}
	k := r.Kind(
		mapped.Facet{Properties: strings.Fields(destinations), Created: true, Put: r.putDestination},
		mapped.Facet{Properties: []string{encryption}, Created: true, Put: r.putEncryption},
	)
	k.Stable = r.stable
	k.Gone = r.gone
	return k
}

// stable reports whether the delivery stream is ready. The deploy waits for that unless --no-wait is set, for two reasons. Creating or
// encrypting a stream can still fail after the call has returned. Also, creating a subscription to the stream sends it a test message,
// which needs a ready stream.
func (r stream) stable(ctx context.Context, c *call) (sdk.Level, error) {
	s, err := r.Describe(ctx, c)
	switch state, keyed := mapped.Text(s, "DeliveryStreamStatus"), mapped.Text(s, encrypted+"/Status"); {
	case strings.HasSuffix(state, "_FAILED"):
		return sdk.NotYet, mapped.Failed(state, mapped.Text(s, "FailureDescription/Details"))
	case keyed == failedStatus(c) && (c.Changed(encryption) || c.Unfinished != nil):
		return sdk.NotYet, mapped.Failed(keyed, mapped.Text(s, encrypted+"/FailureDescription/Details"))
	case state != "ACTIVE" || strings.HasSuffix(keyed, "ING"):
		return sdk.Usable, err
	}
	return sdk.Settled, nil
}

// failedStatus returns the status of the encryption that means that the stream has not reached the desired setting. The opposite failure
// has left the stream with that setting, as in the rollback of a failed start.
func failedStatus(c *call) string {
	if c.Has(encryption) {
		return "ENABLING_FAILED"
	}
	return "DISABLING_FAILED"
}

func (r stream) gone(ctx context.Context, c *call) (bool, error) {
	s, err := r.Describe(ctx, c)
	if state := mapped.Text(s, "DeliveryStreamStatus"); state == "DELETING_FAILED" {
		err = mapped.Failed(state, mapped.Text(s, "FailureDescription/Details"))
	}
	return false, err
}

// putEncryption starts or stops the encryption. After a failed start, Firehose rejects a stop because the encryption is already disabled.
// https://github.com/go-to-k/cdkd/blob/aa69c108/src/provisioning/providers/firehose/encryption.ts
func (r stream) putEncryption(ctx context.Context, c *call) error {
	s, err := r.Describe(ctx, c)
	switch state := cmp.Or(mapped.Text(s, encrypted+"/Status"), "DISABLED"); {
	case err != nil:
		return err
	case !c.Has(encryption) && state != "DISABLED" && state != "DISABLING" && state != "ENABLING_FAILED":
		return r.Do(ctx, c, "StopDeliveryStreamEncryption", nil)
	case c.Has(encryption) && (state != "ENABLED" && state != "ENABLING" || !sdk.Covers(c.Type, encryption, s[encrypted], c.Properties[encryption])):
		return r.Do(ctx, c, "StartDeliveryStreamEncryption", r.Input(c, encryption))
	}
	return nil
}

func (r stream) putDestination(ctx context.Context, c *call) error {
	s, err := r.Describe(ctx, c)
	if err != nil {
		return err
	}
	in := doc{"CurrentDeliveryStreamVersionId": s["VersionId"], "DestinationId": mapped.Text(s, "Destinations/0/DestinationId")}
	var failed doc
	if c.Undoing || c.Reverting {
		failed = c.Previous
	}
	for name := range strings.FieldsSeq(destinations) {
		if c.Has(name) {
			in[strings.TrimSuffix(name, "Configuration")+"Update"] = update(mapped.Object(failed, name), mapped.Object(c.Properties, name))
		}
	}
	keepPartitioning(in, s)
	return r.Do(ctx, c, "UpdateDestination", in)
}

// keepPartitioning adds the stream's dynamic partitioning to an update that lacks it. Firehose does not merge that setting: it takes the
// omission as a request to disable it, and rejects that.
// https://github.com/go-to-k/cdkd/blob/d3546003/src/provisioning/providers/firehose/s3-destination.ts
func keepPartitioning(in, described doc) {
	const partitioning = "DynamicPartitioningConfiguration"
	live := mapped.Object(described, "Destinations/0/ExtendedS3DestinationDescription/"+partitioning)

	if destination, ok := in["ExtendedS3DestinationUpdate"].(doc); ok && mapped.True(live, "Enabled") {
		mapped.Default(destination, partitioning, live)
	}
}

// update converts the desired destination settings (now) to the form that UpdateDestination takes. Firehose merges the request into the
// current configuration, so a setting that the template removes keeps its value, as in CloudFormation. A rollback and the revert of
// drift are different: "before" then has the settings to go back from, and each of those that now lacks is reset to its default.
// https://docs.aws.amazon.com/firehose/latest/APIReference/API_UpdateDestination.html
func update(before, now doc) doc {
	off := doc{"Enabled": false}
	defaults := doc{
		"Prefix": "", "ErrorOutputPrefix": "", "FileExtension": "", "CustomTimeZone": "UTC", "CompressionFormat": "UNCOMPRESSED", "S3BackupMode": "Disabled",
		"BufferingHints": doc{"SizeInMBs": 5, "IntervalInSeconds": 300}, "RetryOptions": doc{"DurationInSeconds": 300},
		"EncryptionConfiguration": doc{"NoEncryptionConfig": "NoEncryption"}, "RequestConfiguration": doc{"ContentEncoding": "NONE", "CommonAttributes": []any{}},
		"CloudWatchLoggingOptions": off, "ProcessingConfiguration": off, "DataFormatConversionConfiguration": off, "DynamicPartitioningConfiguration": off,
		"SecretsManagerConfiguration": off,
	}
	if now["EndpointConfiguration"] != nil {
		defaults["S3BackupMode"] = "FailedDataOnly"
	}
	for name := range before {
		mapped.Default(now, name, defaults[name])
	}
	for name, called := range map[string]string{"S3Configuration": "S3Update", "S3BackupConfiguration": "S3BackupUpdate"} {
		if now[name] != nil {
			now[called] = update(mapped.Object(before, name), mapped.Object(now, name))
			now[name] = nil
		}
	}
	return now
}

func reading(_ context.Context, c *call, s doc) error {
	for _, path := range []string{"Source", "Destinations/0"} {
		for name, v := range mapped.Object(s, path) {
			part := mapped.Object(v, "")
			mapped.Move(part, "S3DestinationDescription", "S3Configuration")
			mapped.Move(part, "S3BackupDescription", "S3BackupConfiguration")
			s[strings.TrimSuffix(name, "Description")+"Configuration"] = part
		}
	}
	// Firehose returns an S3 destination twice, as a plain and as an extended S3 destination.
	if c.Known("S3DestinationConfiguration") != nil && !c.Has("ExtendedS3DestinationConfiguration") {
		delete(s, "ExtendedS3DestinationConfiguration")
	} else {
		delete(s, "S3DestinationConfiguration")
	}
	if strings.HasPrefix(mapped.Text(s, encrypted+"/Status"), "ENABL") {
		s[encryption] = s[encrypted]
	}
	return nil
}
