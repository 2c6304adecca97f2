package services

import "testing"

func TestAnAnomalyDetectorIsFoundWithoutTheLabelsOfItsQueries(t *testing.T) {
	detector := func(label string) string {
		return `{"MetricMathAnomalyDetector":{"MetricDataQueries":[{"Id":"e1","Expression":"m1/300",` + label + `"ReturnData":true}]}}`
	}

	runScript(t, creating("AWS::CloudWatch::AnomalyDetector", detector(`"Label":"send rate",`)), "",
		exchange{"DescribeAnomalyDetectors", "", "{}"},
		exchange{"PutAnomalyDetector", `"Label"`, "{}"},
		exchange{"DescribeAnomalyDetectors", "", `{"AnomalyDetectors":[` + detector("") + `]}`})
}
