package partition

import "testing"

func TestARegionIsInThePartitionOfItsPrefix(t *testing.T) {
	for _, c := range []struct{ region, name, suffix, console string }{
		{"us-east-1", "aws", "amazonaws.com", "console.aws.amazon.com"},
		{"eu-west-1", "aws", "amazonaws.com", "console.aws.amazon.com"},
		{"", "aws", "amazonaws.com", "console.aws.amazon.com"},
		{"cn-northwest-1", "aws-cn", "amazonaws.com.cn", "console.amazonaws.cn"},
		{"us-gov-west-1", "aws-us-gov", "amazonaws.com", "console.amazonaws-us-gov.com"},
		{"us-iso-east-1", "aws-iso", "c2s.ic.gov", ""},
		{"us-isob-east-1", "aws-iso-b", "sc2s.sgov.gov", ""},
		{"eu-isoe-west-1", "aws-iso-e", "cloud.adc-e.uk", ""},
		{"us-isof-south-1", "aws-iso-f", "csp.hci.ic.gov", ""},
		{"eusc-de-east-1", "aws-eusc", "amazonaws.eu", ""},
	} {
		p := Of(c.region)
		if p.Name != c.name || p.URLSuffix != c.suffix || p.Console != c.console {
			t.Errorf("Of(%q) = %+v, want %+v", c.region, p, c)
		}
		if got := Named(c.name); got != p {
			t.Errorf("Named(%q) = %+v, want %+v", c.name, got, p)
		}
	}
}

func TestAnUnknownNameIsNotAPartition(t *testing.T) {
	for _, name := range []string{"", "aws-moon", "cn-"} {
		if got := Named(name); got != (Partition{}) {
			t.Errorf("Named(%q) = %+v", name, got)
		}
	}
}
