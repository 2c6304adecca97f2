package cloudwatch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

const (
	singleMetric = "SingleMetricAnomalyDetector"
	metricMath   = "MetricMathAnomalyDetector"
	// rangeTime is the time layout that templates use for the start and end of an excluded range. The times are in UTC.
	rangeTime = "2006-01-02T15:04:05"
)

// detectorMetric lists the properties that specify the metric. CloudWatch uses these properties to identify a detector.
var detectorMetric = []string{"Dimensions", "MetricName", "Namespace", "Stat", singleMetric, metricMath}

func anomalyDetector() sdk.Kind[*cloudwatch.Client] {
	return sdk.Kind[*cloudwatch.Client]{
		Type: "AWS::CloudWatch::AnomalyDetector", Identity: sdk.ByName, LookFirst: true, Unmarkable: true,
		CreateOnly: append([]string{"MetricCharacteristics"}, detectorMetric...),
		Create: func(ctx context.Context, c *call) (string, error) {
			return detectorID(c.Properties), putDetector(ctx, c)
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.LikeAt(ctx, c, detectorID(c.Properties), readDetector)
		},
		// PutAnomalyDetector replaces the whole configuration, so removing Configuration from the template also removes it from the detector. The
		// cdkd project observed this behavior on AWS (cloudwatch-anomaly-detector-provider.ts in https://github.com/go-to-k/cdkd).
		Facets: []sdk.Facet[*cloudwatch.Client]{{Properties: []string{"Configuration"}, Created: true, Put: putDetector}},
		Read:   readDetector,
		Delete: func(ctx context.Context, c *call) error {
			return sdk.Err(sdk.Submit(ctx, c.Client.DeleteAnomalyDetector, &cloudwatch.DeleteAnomalyDetectorInput{}, knownMetric(c), nil))
		},
	}
}

func knownMetric(c *call) map[string]any {
	metric := map[string]any{}
	for _, name := range detectorMetric {
		if v := c.Known(name); v != nil {
			metric[name] = v
		}
	}
	return metric
}

// detectorID returns a detector's physical ID, in the format of cdkd, a tool whose state files Slipway shares. The format is
// "[account:]namespace:metric:statistic[:dimensions]". For a metric math detector, it is "math:" followed by a digest.
func detectorID(properties map[string]any) string {
	if properties[metricMath] != nil {
		sum := sha256.Sum256([]byte(sdk.Text(properties[metricMath])))
		return "math:" + hex.EncodeToString(sum[:8])
	}
	metric := sdk.Filled(properties[singleMetric], properties)
	id := sdk.Text(metric["Namespace"]) + ":" + sdk.Text(metric["MetricName"]) + ":" + sdk.Text(metric["Stat"])
	if account := sdk.Text(metric["AccountId"]); account != "" {
		id = account + ":" + id
	}
	var dimensions []string
	list, _ := metric["Dimensions"].([]any)
	for _, d := range list {
		dimensions = append(dimensions, sdk.Text(sdk.Dig(d, "Name"))+"="+sdk.Text(sdk.Dig(d, "Value")))
	}
	slices.Sort(dimensions)
	if len(dimensions) > 0 {
		id += ":" + strings.Join(dimensions, ",")
	}
	return id
}

// rewriteRanges returns the properties with the given function applied to the start and end time of each excluded range.
func rewriteRanges(properties map[string]any, change func(text string) string) map[string]any {
	for _, field := range []string{"StartTime", "EndTime"} {
		properties = sdk.Rewrite(properties, "Configuration/ExcludedTimeRanges/*/"+field, func(v any) any { return change(sdk.Text(v)) })
	}
	return properties
}

func putDetector(ctx context.Context, c *call) error {
	values := rewriteRanges(c.Properties, func(text string) string {
		if _, err := time.Parse(rangeTime, text); err == nil {
			return text + "Z"
		}
		return text
	})
	return sdk.Err(sdk.Submit(ctx, c.Client.PutAnomalyDetector, &cloudwatch.PutAnomalyDetectorInput{}, values, nil))
}

func readDetector(ctx context.Context, c *call) (sdk.Live, error) {
	known := knownMetric(c)
	if len(known) == 0 {
		return sdk.Live{}, sdk.Invalid("an anomaly detector can't be read without its metric")
	}
	in := cloudwatch.DescribeAnomalyDetectorsInput{AnomalyDetectorTypes: []types.AnomalyDetectorType{types.AnomalyDetectorTypeMetricMath}}
	if known[metricMath] == nil {
		metric := sdk.Filled(known[singleMetric], known)
		in = cloudwatch.DescribeAnomalyDetectorsInput{Namespace: new(sdk.Text(metric["Namespace"])), MetricName: new(sdk.Text(metric["MetricName"]))}
	}
	for pages := cloudwatch.NewDescribeAnomalyDetectorsPaginator(c.Client, &in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return sdk.Live{}, err
		}
		for _, detector := range page.AnomalyDetectors {
			live := sdk.From(c.Type, detector, nil)
			if !watches(c, live, known) {
				continue
			}
			// CloudWatch returns a single metric twice, as top-level fields and as SingleMetricAnomalyDetector. A template uses only one of these
			// forms.
			maps.DeleteFunc(live, func(name string, _ any) bool { return slices.Contains(detectorMetric, name) })
			maps.Copy(live, known)
			live = rewriteRanges(live, func(text string) string { return strings.TrimSuffix(text, "Z") })
			attributes := map[string]any{"Id": c.PhysicalID}
			if detector.AnomalyDetectorId != nil {
				attributes["AnomalyDetectorId"] = *detector.AnomalyDetectorId
			}
			return sdk.Live{Properties: live, Attributes: attributes}, nil
		}
	}
	return sdk.Live{}, sdk.NotFound("anomaly detector", c.PhysicalID)
}

// watches reports whether a live anomaly detector monitors the given metric.
func watches(c *call, live, metric map[string]any) bool {
	if metric[metricMath] != nil {
		// DescribeAnomalyDetectors never returns the label of a query.
		// https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/schema/schema-strip.ts#L230
		unlabeled := sdk.Rewrite(metric, metricMath+"/MetricDataQueries/*/Label", func(any) any { return nil })
		return sdk.Covers(c.Type, metricMath, live[metricMath], unlabeled[metricMath])
	}
	own := c.Account + ":" // CloudWatch may include the account ID even if the template omits it.
	return strings.TrimPrefix(detectorID(live), own) == strings.TrimPrefix(detectorID(metric), own)
}
