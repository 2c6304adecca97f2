package services

import (
	"slices"
	"testing"
	"time"
)

func TestTheDeleteOfAGlobalClustersMember(t *testing.T) {
	const (
		declared   = `{"GlobalClusterIdentifier": "world"}`
		membership = "<GlobalClusterIdentifier>world</GlobalClusterIdentifier>"
		denied     = "AccessDenied deployer is not authorized to perform: rds:RemoveFromGlobalCluster because no identity-based policy allows it"
	)
	member := exchange{"DescribeDBClusters", "", availableDBCluster(membership)}
	protected := exchange{"DescribeDBClusters", "", availableDBCluster(membership + "<DeletionProtection>true</DeletionProtection>")}
	promoting := exchange{"DescribeDBClusters", "", "<DBClusters><DBCluster><Status>promoting</Status></DBCluster></DBClusters>"}
	alone := exchange{"DescribeDBClusters", "", availableDBCluster("")}
	deleted := []exchange{{"DeleteDBCluster", "SkipFinalSnapshot=true", ""}, {"DescribeDBClusters", "", xmlError("DBClusterNotFoundFault gone")}}
	removal := func(response string) exchange {
		return exchange{"RemoveFromGlobalCluster", "GlobalClusterIdentifier=world DbClusterIdentifier=arn", response}
	}

	for name, c := range map[string]struct {
		typeName, properties string
		script               []exchange
		want                 string
	}{
		"waits until it has left": {auroraClusterType, declared, slices.Concat([]exchange{member, removal(""), member, promoting, alone}, deleted), ""},
		"is tried if reads keep the membership": {
			auroraClusterType, declared, slices.Concat([]exchange{member, removal("")}, times(11, member), deleted), "",
		},
		"tolerates a repeated removal": {
			auroraClusterType, declared,
			slices.Concat([]exchange{member, removal(xmlError("InvalidParameterValue arn is not found in global cluster world")), alone}, deleted), "",
		},
		"does not remove a protected cluster":         {auroraClusterType, declared, []exchange{protected}, "turn DeletionProtection off"},
		"does not remove a cluster that has left":     {auroraClusterType, declared, append([]exchange{alone}, deleted...), ""},
		"does not end a membership that others began": {auroraClusterType, `{}`, append([]exchange{member}, deleted...), ""},
		"does not remove a cluster of DocumentDB":     {docDBClusterType, declared, append([]exchange{member}, deleted...), ""},
		"goes on if the removal is denied":            {auroraClusterType, declared, append([]exchange{member, removal(xmlError(denied))}, deleted...), ""},
		"names the denied action if RDS insists on it": {
			auroraClusterType, declared,
			[]exchange{member, removal(xmlError(denied)), {"DeleteDBCluster", "", xmlError("InvalidDBClusterStateFault This cluster is a part of a global cluster")}},
			"rds:RemoveFromGlobalCluster",
		},
	} {
		t.Run(name, func(t *testing.T) {
			runScriptEvery(t, time.Minute, deleting(c.typeName, "d", c.properties), c.want, c.script...)
		})
	}
}

func TestAMemberOfAGlobalClusterGetsItsFinalSnapshot(t *testing.T) {
	req := deleting(auroraClusterType, "d", `{"GlobalClusterIdentifier": "world"}`)
	req.FinalSnapshot = "last"

	runScript(t, req, "",
		exchange{"DescribeDBClusters", "", availableDBCluster("<GlobalClusterIdentifier>world</GlobalClusterIdentifier>")},
		exchange{"RemoveFromGlobalCluster", "", ""},
		exchange{"DescribeDBClusters", "", availableDBCluster("")},
		exchange{"DeleteDBCluster", "FinalDBSnapshotIdentifier=last SkipFinalSnapshot=false", ""},
		exchange{"DescribeDBClusters", "", xmlError("DBClusterNotFoundFault gone")},
	)
}
