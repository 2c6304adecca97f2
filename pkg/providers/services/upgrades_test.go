package services

import (
	"testing"
	"time"
)

func TestADocumentDBClusterIsUpgradedBeforeItsOtherChanges(t *testing.T) {
	cluster := func(status, version string) exchange {
		return exchange{"DescribeDBClusters", "", "<DBClusters><DBCluster><Status>" + status + "</Status><EngineVersion>" + version + "</EngineVersion></DBCluster></DBClusters>"}
	}
	const (
		four = `{"EngineVersion":"4.0.0","DBClusterParameterGroupName":"four","Port":1}`
		five = `{"EngineVersion":"5.0.0","DBClusterParameterGroupName":"five","Port":2}`
	)
	old := cluster("available", "4.0.0")
	upgraded := cluster("available", "5.0.0")
	stop := xmlError("ValidationError stop: not supported")
	runScriptEvery(t, time.Minute, updating("AWS::DocDB::DBCluster", "d", four, five), "stop",
		old, exchange{"ModifyDBCluster", "EngineVersion=5.0.0 AllowMajorVersionUpgrade=true GroupName=five !Port", ""},
		old, cluster("upgrading", "4.0.0"), upgraded, upgraded, exchange{"ModifyDBCluster", "Port=2 !EngineVersion", stop})
	runScript(t, rollingBack("AWS::DocDB::DBCluster", "d", five, four), "stop",
		upgraded, upgraded, exchange{"ModifyDBCluster", "Port=1 !EngineVersion !GroupName", stop})
}

func TestAnElasticsearchDomainIsUpgraded(t *testing.T) {
	domain := func(version, upgrading string) exchange {
		status := `{"ARN":"a","Endpoint":"e","ElasticsearchVersion":"` + version + `","UpgradeProcessing":` + upgrading + `}`
		return exchange{"DescribeElasticsearchDomain", "", `{"DomainStatus":` + status + `}`}
	}
	req := updating("AWS::Elasticsearch::Domain", "d", `{"ElasticsearchVersion":"7.9"}`, `{"ElasticsearchVersion":"7.10"}`)
	old := domain("7.9", "false")
	upgraded := domain("7.10", "false")
	upgrade := exchange{"UpgradeElasticsearchDomain", `"TargetVersion":"7.10"`, "{}"}
	runScript(t, req, "", old, upgrade, old, domain("7.9", "true"), upgraded, upgraded, upgraded, exchange{"ListTags", "", "{}"})
	runScriptEvery(t, 5*time.Minute, req, "still has version 7.9", old, upgrade, domain("7.9", "true"), old, old)
}
