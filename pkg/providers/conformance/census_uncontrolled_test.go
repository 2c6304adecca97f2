//go:build emulators

package conformance

import (
	"context"
	"maps"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/databasemigrationservice"
	"github.com/aws/aws-sdk-go-v2/service/dax"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	es "github.com/aws/aws-sdk-go-v2/service/elasticsearchservice"
	"github.com/aws/aws-sdk-go-v2/service/fsx"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	flink "github.com/aws/aws-sdk-go-v2/service/kinesisanalyticsv2"
	"github.com/aws/aws-sdk-go-v2/service/lakeformation"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/route53"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// withoutCloudControl returns the resource counters for types that an emulator supports but Cloud Control does not.
func withoutCloudControl() map[string]resourceCounter {
	return map[string]resourceCounter{
		"AWS::DAX::Cluster": listed("DescribeClusters", dax.NewFromConfig, (*dax.Client).DescribeClusters, "Clusters/*/ClusterName"),
		"AWS::DMS::ReplicationInstance": listed("DescribeReplicationInstances", databasemigrationservice.NewFromConfig,
			(*databasemigrationservice.Client).DescribeReplicationInstances, "ReplicationInstances/*/ReplicationInstanceArn"),
		"AWS::DocDB::DBCluster":      listed("DescribeDBClusters", rds.NewFromConfig, (*rds.Client).DescribeDBClusters, "DBClusters/*/DBClusterIdentifier"),
		"AWS::DocDB::DBInstance":     listed("DescribeDBInstances", rds.NewFromConfig, (*rds.Client).DescribeDBInstances, "DBInstances/*/DBInstanceIdentifier"),
		"AWS::Elasticsearch::Domain": listed("ListDomainNames", es.NewFromConfig, (*es.Client).ListDomainNames, "DomainNames/*/DomainName"),
		"AWS::FSx::FileSystem":       listed("DescribeFileSystems", fsx.NewFromConfig, (*fsx.Client).DescribeFileSystems, "FileSystems/*/FileSystemId"),
		"AWS::LakeFormation::Resource": listed("ListResources", lakeformation.NewFromConfig, (*lakeformation.Client).ListResources,
			"ResourceInfoList/*/ResourceArn"),
		"AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption": within("DescribeApplication", "AWS::KinesisAnalyticsV2::Application", flink.NewFromConfig,
			(*flink.Client).DescribeApplication, "ApplicationName", "ApplicationDetail/CloudWatchLoggingOptionDescriptions/*/CloudWatchLoggingOptionId"),

		"AWS::EC2::VPNGatewayRoutePropagation": groupsOf(2, chosen("DescribeRouteTables", ec2.NewFromConfig, (*ec2.Client).DescribeRouteTables,
			func(out *ec2.DescribeRouteTablesOutput) (ids []string) {
				for _, table := range out.RouteTables {
					for _, gateway := range table.PropagatingVgws {
						ids = append(ids, aws.ToString(gateway.GatewayId)+" "+aws.ToString(table.RouteTableId))
					}
				}
				return ids
			})),
		"AWS::ElasticLoadBalancingV2::ListenerCertificate": groupsOf(2, within("DescribeListenerCertificates", "AWS::ElasticLoadBalancingV2::Listener",
			elb.NewFromConfig, (*elb.Client).DescribeListenerCertificates, "ListenerArn", "Certificates/*/CertificateArn")),
		"AWS::IAM::UserToGroupAddition": groupsOf(2, within("GetGroup", "AWS::IAM::Group", iam.NewFromConfig, (*iam.Client).GetGroup, "GroupName", "Users/*/UserName")),
		"AWS::Route53::RecordSetGroup": groupsOf(3, within("ListResourceRecordSets", "AWS::Route53::HostedZone", route53.NewFromConfig,
			(*route53.Client).ListResourceRecordSets, "HostedZoneId", "ResourceRecordSets/*/Name")),
	}
}

// groupsOf returns a counter for a resource type where AWS lists one template resource as n separate items. The counter looks only at the
// items that were added since its first listing. If there are exactly n, it reports one resource. If there are more or fewer, but not zero,
// it reports two resources, so that the fault injection test fails.
func groupsOf(n int, items resourceCounter) resourceCounter {
	first := map[*life]map[string]bool{}
	return resourceCounter{by: items.by, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		all, err := items.list(ctx, cfg, l)
		if first[l] == nil {
			first[l] = maps.Clone(all)
		}
		var added []string
		for id := range all {
			if !first[l][id] {
				added = append(added, id)
			}
		}
		group := strings.Join(added, " and ")
		switch len(added) {
		case 0:
			return map[string]bool{}, err
		case n:
			return map[string]bool{group: true}, err
		}
		return map[string]bool{group: true, "the wrong number of items": true}, err
	}}
}

// plainFlink creates the Flink applications that the test cases for CloudWatch logging options depend on. It does not delete the
// applications, because they are discarded with the emulator.
func plainFlink(t *testing.T, cfg aws.Config) map[string]createFunc {
	return map[string]createFunc{"AWS::KinesisAnalyticsV2::Application": func(properties map[string]any) (string, func() error, error) {
		_, err := sdk.Submit(t.Context(), flink.NewFromConfig(cfg).CreateApplication, &flink.CreateApplicationInput{}, properties, nil)
		return sdk.Text(properties["ApplicationName"]), func() error { return nil }, err
	}}
}
