package services

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// These tests cover resource types that Cloud Control does not support, in situations that the providers' conformance tests don't cover.

func groupUsers(names ...string) exchange {
	var users strings.Builder
	for _, name := range names {
		users.WriteString("<member><UserName>" + name + "</UserName></member>")
	}
	return exchange{"GetGroup", "", "<Users>" + users.String() + "</Users>"}
}

func TestAMembershipThatExistedBeforeIsNotAdopted(t *testing.T) {
	const membership = "AWS::IAM::UserToGroupAddition"
	for name, req := range map[string]provider.Request{
		"by a create":  {Type: membership, Properties: sdktest.Object(`{"GroupName": "g", "Users": ["ann", "bob"]}`)},
		"by an update": updating(membership, "M", `{"GroupName": "g", "Users": ["eve"]}`, `{"GroupName": "g", "Users": ["eve", "bob"]}`),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := sdktest.Operation{Types: setOf(membership), Request: req, Answer: func(call, _ string) (int, string) {
				if call != "GetGroup" {
					t.Errorf("%s is called", call)
				}
				return sdktest.Result(call, groupUsers("eve", "Bob").response)
			}}.Follow(t)
			// The error must say that nothing was changed (NoEffect). Otherwise a rollback would remove the user from the group.
			if failure, ok := errors.AsType[*provider.Error](err); !ok || !provider.IsAlreadyExists(err) || !failure.NoEffect || failure.PhysicalID != "" {
				t.Errorf("it ends with %#v", err)
			}
		})
	}
}

func TestAttachmentsAreAddedBeforeTheOldOnesAreRemoved(t *testing.T) {
	before := groupUsers("ann", "other")
	runScript(t, updating("AWS::IAM::UserToGroupAddition", "M", `{"GroupName": "g", "Users": ["ann"]}`, `{"GroupName": "g", "Users": ["bob"]}`), "",
		before, before, exchange{"AddUserToGroup", "bob", ""}, exchange{"RemoveUserFromGroup", "ann", ""},
		before, // This read is stale, because IAM is eventually consistent.
		groupUsers("bob", "other"), groupUsers("bob", "other"))
}

func TestAUserWhoseNameChangesOnlyInCaseStaysInTheGroup(t *testing.T) {
	runScript(t, updating("AWS::IAM::UserToGroupAddition", "M", `{"GroupName": "g", "Users": ["ann"]}`, `{"GroupName": "G", "Users": ["Ann"]}`), "", groupUsers("ann"))
}

func TestACertificateThatBecameTheDefaultDoesNotBlockADelete(t *testing.T) {
	req := provider.Request{
		Type: "AWS::ElasticLoadBalancingV2::ListenerCertificate", PhysicalID: "C",
		Previous: sdktest.Object(`{"ListenerArn": "l", "Certificates": [{"CertificateArn": "c"}]}`),
	}
	runScript(t, req, "",
		exchange{"DescribeListenerCertificates", "", "<Certificates><member><CertificateArn>c</CertificateArn></member></Certificates>"},
		exchange{"RemoveListenerCertificates", "", "<ErrorResponse><Error><Code>OperationNotPermitted</Code><Message>Default certificate cannot be removed</Message></Error></ErrorResponse>"})
}

func TestARecordSetGroupDoesNotTakeOverARecord(t *testing.T) {
	const group, record = "AWS::Route53::RecordSetGroup", `{"Name": "%s.example.", "Type": "A", "TTL": "60", "ResourceRecords": ["192.0.2.1"]}`
	req := updating(group, "G", fmt.Sprintf(`{"HostedZoneId": "Z", "RecordSets": [`+record+`]}`, "a"),
		fmt.Sprintf(`{"HostedZoneId": "Z", "RecordSets": [`+record+`,`+record+`]}`, "a", "b"))
	_, err := sdktest.Operation{Types: setOf(group), Request: req, Answer: func(call, _ string) (int, string) {
		if !strings.HasPrefix(call, http.MethodGet) {
			t.Errorf("%s is called", call)
		}
		return http.StatusOK, `<ListResourceRecordSetsResponse><ResourceRecordSets><ResourceRecordSet><Name>b.example.</Name><Type>A</Type><TTL>60</TTL>
			<ResourceRecords><ResourceRecord><Value>192.0.2.1</Value></ResourceRecord></ResourceRecords></ResourceRecordSet></ResourceRecordSets></ListResourceRecordSetsResponse>`
	}}.Follow(t)
	if failure, ok := errors.AsType[*provider.Error](err); !ok || !provider.IsAlreadyExists(err) || !failure.NoEffect {
		t.Errorf("it ends with %#v", err)
	}
}

func TestDocumentDBRequests(t *testing.T) {
	const cluster = "AWS::DocDB::DBCluster"
	described := func(more string) exchange {
		return exchange{"DescribeDBClusters", "", "<DBClusters><DBCluster><Status>available</Status>" + more + "</DBCluster></DBClusters>"}
	}
	rejected := xmlError("InvalidParameterValue not supported")
	t.Run("a delete takes the final snapshot", func(t *testing.T) {
		runScript(t, provider.Request{Type: cluster, PhysicalID: "d", FinalSnapshot: "d-final"}, "", described(""),
			exchange{"DeleteDBCluster", "FinalDBSnapshotIdentifier=d-final SkipFinalSnapshot=false", ""},
			exchange{"DescribeDBClusters", "", xmlError("DBClusterNotFoundFault")})
	})
	t.Run("a restore gets the other settings afterwards", func(t *testing.T) {
		req := provider.Request{Type: cluster, Properties: sdktest.Object(`{"DBClusterIdentifier": "d", "SnapshotIdentifier": "s", "BackupRetentionPeriod": 9, "Port": 1}`)}
		runScript(t, req, "InvalidParameterValue", exchange{"RestoreDBClusterFromSnapshot", "Engine=docdb SnapshotIdentifier=s Port=1 !BackupRetentionPeriod", ""},
			described(""), described(""), exchange{"ModifyDBCluster", "BackupRetentionPeriod=9 !Port", rejected})
	})
	t.Run("an update sends only what changed, and resets nothing", func(t *testing.T) {
		req := updating(cluster, "d",
			`{"BackupRetentionPeriod": 35, "DeletionProtection": true, "MasterUserPassword": "p", "EnableCloudwatchLogsExports": ["audit"]}`,
			`{"MasterUserPassword": "p", "EnableCloudwatchLogsExports": ["profiler"]}`)
		runScript(t, req, "InvalidParameterValue", described("<EnabledCloudwatchLogsExports><member>audit</member></EnabledCloudwatchLogsExports>"),
			exchange{"ModifyDBCluster", "EnableLogTypes.member.1=profiler DisableLogTypes.member.1=audit !Backup !Deletion !Password", rejected})
	})
	t.Run("an instance is sent its certificate with the choice of a restart", func(t *testing.T) {
		req := updating("AWS::DocDB::DBInstance", "d", `{"DBInstanceClass": "a"}`,
			`{"DBInstanceClass": "a", "CACertificateIdentifier": "ca", "CertificateRotationRestart": false, "EnablePerformanceInsights": true}`)
		runScript(t, req, "InvalidParameterValue",
			exchange{"DescribeDBInstances", "", "<DBInstances><DBInstance><DBInstanceStatus>available</DBInstanceStatus></DBInstance></DBInstances>"},
			exchange{"ModifyDBInstance", "CACertificateIdentifier=ca CertificateRotationRestart=false EnablePerformanceInsights=true !DBInstanceClass", rejected})
	})
}

func TestAChangeThatFailsAfterItWasAcceptedFailsTheUpdate(t *testing.T) {
	application := exchange{"DescribeApplication", "", `{"ApplicationDetail":{"ApplicationStatus":"RUNNING","ApplicationVersionId":4,` +
		`"CloudWatchLoggingOptionDescriptions":[{"CloudWatchLoggingOptionId":"2.1","LogStreamARN":"old"}]}}`}
	t.Run("of a file system", func(t *testing.T) {
		req := updating("AWS::FSx::FileSystem", "fs", `{"StorageCapacity":1200}`, `{"StorageCapacity":2400}`)
		runScript(t, req, provider.KindTimeout,
			exchange{"DescribeFileSystems", "", `{"FileSystems":[{"Lifecycle":"AVAILABLE","StorageCapacity":1200}]}`},
			exchange{"UpdateFileSystem", `"StorageCapacity":2400`, "{}"},
			exchange{"DescribeFileSystems", "", `{"FileSystems":[{"Lifecycle":"AVAILABLE","AdministrativeActions":[{"AdministrativeActionType":"FILE_SYSTEM_UPDATE","Status":"FAILED"}]}]}`})
	})
	t.Run("of a domain, which is not sent its unchanged password", func(t *testing.T) {
		req := updating("AWS::Elasticsearch::Domain", "d",
			`{"AdvancedSecurityOptions":{"AnonymousAuthEnabled":true,"MasterUserOptions":{"MasterUserPassword":"p"}}}`,
			`{"AdvancedSecurityOptions":{"AnonymousAuthEnabled":false,"MasterUserOptions":{"MasterUserPassword":"p"}}}`)
		runScript(t, req, provider.KindTimeout,
			exchange{"DescribeElasticsearchDomain", "", `{"DomainStatus":{"Endpoint":"e"}}`},
			exchange{"UpdateElasticsearchDomainConfig", `{"AdvancedSecurityOptions":{"AnonymousAuthEnabled":false}}`, `{"DomainConfig":{"ChangeProgressDetails":{"ChangeId":"c"}}}`},
			exchange{"DescribeElasticsearchDomain", "", `{"DomainStatus":{"Endpoint":"e","ChangeProgressDetails":{"ChangeId":"c","ConfigChangeStatus":"Validating"}}}`},
			exchange{"DescribeElasticsearchDomain", "", `{"DomainStatus":{"Endpoint":"e","ChangeProgressDetails":{"ChangeId":"c","ConfigChangeStatus":"ValidationFailed"}}}`})
	})
	t.Run("of a logging option", func(t *testing.T) {
		req := updating("AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption", "app|2.1",
			`{"CloudWatchLoggingOption":{"LogStreamARN":"old"}}`, `{"CloudWatchLoggingOption":{"LogStreamARN":"new"}}`)
		runScript(t, req, provider.KindTimeout,
			application, exchange{"UpdateApplication", `"CurrentApplicationVersionId":4`, "{}"}, application)
	})
}

func TestAFieldOfLustreThatCannotBeUpdatedIsRejectedBeforeAnyRequest(t *testing.T) {
	runScript(t, updating("AWS::FSx::FileSystem", "fs", `{"StorageCapacity": 1200, "LustreConfiguration": {}}`,
		`{"StorageCapacity": 2400, "LustreConfiguration": {"EfaEnabled": true}}`), "EfaEnabled")
}

func TestAnAnomalyDetectorIsFoundAmongOthers(t *testing.T) {
	const (
		math   = `"MetricMathAnomalyDetector":{"MetricDataQueries":[{"Expression":"%s","Id":"e"}]}`
		single = `"SingleMetricAnomalyDetector":{"Namespace":"N","MetricName":"M","Stat":"Sum","Dimensions":[%s]}`
		a      = `{"Name":"a","Value":"1"}`
		b      = `{"Name":"b","Value":"2"}`
	)
	for _, c := range []struct{ wanted, listed, other, id string }{
		{fmt.Sprintf(single, b+","+a), fmt.Sprintf(single, a+","+b), fmt.Sprintf(single, a), "N:M:Sum:a=1,b=2"},
		{fmt.Sprintf(math, "x"), fmt.Sprintf(math, "x"), fmt.Sprintf(math, "y"), "math:c5f742fc984aa27d"},
	} {
		const detector = "AWS::CloudWatch::AnomalyDetector"
		listed := "{" + c.other + "}"
		req := provider.Request{Type: detector, Properties: sdktest.Object("{" + c.wanted + "}")}
		p, err := sdktest.Operation{Types: setOf(detector), Request: req, Answer: func(call, _ string) (int, string) {
			if call == "PutAnomalyDetector" {
				listed += ",{" + c.listed + "}"
			}
			return http.StatusOK, `{"AnomalyDetectors":[` + listed + `]}`
		}}.Follow(t)
		if err != nil || p.PhysicalID != c.id {
			t.Errorf("%s has the ID %q, want cdkd's %q: %v", c.wanted, p.PhysicalID, c.id, err)
		}
	}
}
