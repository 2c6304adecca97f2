package e2e

import (
	"strings"
	"testing"
)

// guardedEdit is a change of the stack App. says is empty if it passes the level stateful, and otherwise a text of the plan.
type guardedEdit struct {
	before, after []string
	says          string
}

func checkGuardedEdits(t *testing.T, edits map[string]guardedEdit) {
	for name, e := range edits {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(append(e.before, spareTopic)...))
			w.expect(0, deployAll)

			w.synth("App", templateWith(append(e.after, spareTopic)...))
			if e.says == "" {
				w.expect(0, guardedDeploy)
				return
			}
			w.expect(1, guardedDeploy, e.says)
		})
	}
}

// settingWith returns a function that has an expression in its environment.
func settingWith(expression string) string {
	return `"Fn": {"Type": "AWS::Lambda::Function", "Properties": {` + function + `, "Environment": {"Variables": {"SETTING": ` + expression + `}}}}`
}

func TestAnInstanceOfAClusterHasNoData(t *testing.T) {
	cluster := func(id string) string {
		return `"` + id + `": {"Type": "AWS::RDS::DBCluster", "Properties": {"Engine": "aurora-postgresql", "MasterUsername": "app", "ManageMasterUserPassword": true}}`
	}
	instance := func(id, properties string) string {
		return `"` + id + `": {"Type": "AWS::RDS::DBInstance", "DeletionPolicy": "Delete", "Properties": {"DBInstanceClass": "db.r6g.large", ` + properties + `}}`
	}
	member := func(id, cluster, name string) string {
		return instance(id, `"Engine": "aurora-postgresql", "DBInstanceIdentifier": "`+name+`", "DBClusterIdentifier": `+refTo(cluster))
	}
	reads := func(id string) string { return settingWith(`{"Fn::GetAtt": ["` + id + `", "Endpoint.Address"]}`) }
	main, other := cluster("Main"), cluster("Other")
	writer, reader := member("Writer", "Main", "writer"), member("Reader", "Main", "reader")
	alone := instance("Reader", `"Engine": "postgres", "AllocatedStorage": "20", "DBInstanceIdentifier": "alone"`)

	checkGuardedEdits(t, map[string]guardedEdit{
		"a reader is removed":                        {before: []string{main, writer, reader}, after: []string{main, writer}},
		"a reader is replaced":                       {before: []string{main, reader, reads("Reader")}, after: []string{main, member("Reader", "Main", "second"), reads("Reader")}},
		"the app moves from a reader to the writer":  {before: []string{main, writer, reader, reads("Reader")}, after: []string{main, writer, reads("Writer")}},
		"the app moves from a reader to its cluster": {before: []string{main, reader, reads("Reader")}, after: []string{main, reads("Main")}},
		"the app moves from a removed reader to another cluster": {
			[]string{main, other, reader, reads("Reader")}, []string{main, other, reads("Other")}, "switches from App/Reader",
		},
		"a reader moves to another cluster":      {[]string{main, other, reader}, []string{main, other, member("Reader", "Other", "second")}, "switches from App/Main"},
		"the cluster is removed too":             {[]string{main, reader}, nil, "Data at risk: App/Main."},
		"an instance on its own is removed":      {[]string{alone}, nil, "deleted with its data"},
		"an instance on its own joins a cluster": {[]string{main, alone}, []string{main, reader}, "--force-stateful-recreation"},
	})
}

func TestALogGroupRisksDataOnlyIfItIsDeleted(t *testing.T) {
	logs := func(name, policy string) []string {
		return []string{`"Logs": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "` + policy + `", "UpdateReplacePolicy": "` + policy + `",
			"Properties": {"LogGroupName": "` + name + `"}}`}
	}

	checkGuardedEdits(t, map[string]guardedEdit{
		"a retained one is removed":  {before: logs("app", "Retain")},
		"a retained one is replaced": {before: logs("app", "Retain"), after: logs("web", "Retain")},
		"another one is removed":     {logs("app", "Delete"), nil, "deleted with its data"},
		"another one is replaced":    {logs("app", "Retain"), logs("web", "Delete"), "--force-stateful-recreation"},
	})
}

func TestADistributionRisksOnlyItsDomainName(t *testing.T) {
	front := func(id string) string {
		return `"` + id + `": {"Type": "AWS::CloudFront::Distribution", "Properties": {"DistributionConfig": {"Enabled": true,
			"Origins": [{"Id": "o", "DomainName": "example.com", "CustomOriginConfig": {"OriginProtocolPolicy": "https-only"}}],
			"DefaultCacheBehavior": {"TargetOriginId": "o", "ViewerProtocolPolicy": "https-only", "CachePolicyId": "658327ea-f89d-4fab-a63d-7e88639e58f6"}}}}`
	}
	const bucket = `"Site": {"Type": "AWS::S3::Bucket"}`
	viaFront := settingWith(`{"Fn::GetAtt": ["Front", "DomainName"]}`)

	checkGuardedEdits(t, map[string]guardedEdit{
		"a host gets a new distribution": {before: []string{settingWith(`"origin.example.com"`)}, after: []string{front("Front"), viaFront}},
		"a bucket's users move to a distribution": {
			before: []string{bucket, front("Front"), settingWith(`{"Fn::GetAtt": ["Site", "DomainName"]}`)}, after: []string{bucket, front("Front"), viaFront},
		},
		"a distribution is renamed": {[]string{front("Front")}, []string{front("Edge")}, "deleted, so its domain name is lost."},
		"a distribution gets another type": {
			[]string{front("Front")}, []string{strings.Replace(bucket, "Site", "Front", 1)}, "would be replaced and its domain name lost",
		},
	})
}

func TestASwitchIsJudgedOnDecodedUserDataAndNotOnADescription(t *testing.T) {
	const one, two = `"One": {"Type": "AWS::S3::Bucket"}`, `"Two": {"Type": "AWS::S3::Bucket"}`
	script := func(text string) string {
		return `"Launch": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {
			"UserData": {"Fn::Base64": {"Fn::Sub": "#!/bin/bash\nsystemctl start app\n` + text + `"}}}}}`
	}
	syncs := func(bucket string) string { return script("aws s3 sync s3://${" + bucket + "} /data") }
	described := func(id, bucket string) string {
		return `"` + id + `": {"Type": "AWS::Lambda::Function", "Properties": {` + function + `, "Description": {"Fn::Sub": "It empties ${` + bucket + `} at the end."}}}`
	}

	outside := script(`dnf install nginx\nBUCKET=legacy\naws s3 sync s3://uploads /srv`)
	variable := func(name, bucket string) string {
		return strings.Replace(settingWith(refTo(bucket)), "SETTING", name, 1)
	}

	checkGuardedEdits(t, map[string]guardedEdit{
		"a command leaves an outside bucket, and another line changes": {
			[]string{outside}, []string{one, script(`dnf install nginx jq\nBUCKET=legacy\naws s3 sync s3://${One} /srv`)}, "switches from uploads",
		},
		"an assignment leaves an outside bucket for an existing one": {
			[]string{one, outside}, []string{one, script(`set -e\ndnf install nginx\nBUCKET=${One}\naws s3 sync s3://uploads /srv`)}, "switches from legacy to App/One",
		},
		"a script gains a bucket, and another line loses a word": {
			before: []string{outside}, after: []string{one, script(`dnf install jq\nBUCKET=legacy\nLOGS=${One}\naws s3 sync s3://uploads /srv`)},
		},
		"a script gains a bucket, and another line gets a topic": {
			before: []string{script(`TOPIC=none`)}, after: []string{one, `"News": {"Type": "AWS::SNS::Topic"}`, script(`TOPIC=${News}\nLOGS=${One}`)},
		},
		"a script prints a bucket, and a similar line is reworded": {
			before: []string{script(`echo Build started\nnpm ci`)}, after: []string{one, script(`echo Build begins\nnpm ci\necho ${One}`)},
		},
		"a document gains a line with only a bucket, and another line changes": {
			before: []string{script(`level: info\nbuckets:`)}, after: []string{one, script(`level: debug\nbuckets:\n  ${One}`)},
		},
		"a command leaves an outside bucket, and a similar command is added": {
			[]string{script(`aws s3 sync s3://uploads /srv`)},
			[]string{one, script(`aws s3 sync s3://${One} /srv\naws s3 sync s3://themes /srv`)}, "switches from uploads",
		},
		"a variable named Comment":            {[]string{one, variable("Comment", "One")}, []string{one, two, variable("Comment", "Two")}, "switches from App/One"},
		"a variable named ProductDescription": {[]string{one, variable("ProductDescription", "One")}, []string{one, two, variable("ProductDescription", "Two")}, "switches from App/One"},
		"a variable named Statement":          {[]string{one, variable("Statement", "One")}, []string{one, two, variable("Statement", "Two")}, "switches from App/One"},

		"user data gains a new bucket":               {before: []string{script("")}, after: []string{one, syncs("One")}},
		"user data gains an existing bucket":         {before: []string{one, script("")}, after: []string{one, syncs("One")}},
		"user data names another bucket":             {[]string{one, two, syncs("One")}, []string{one, two, syncs("Two")}, "switches from App/One"},
		"user data names a new bucket":               {[]string{one, syncs("One")}, []string{one, two, syncs("Two")}, "to the new, empty resource App/Two"},
		"a description names a new bucket":           {before: []string{one, described("Fn", "One")}, after: []string{one, two, described("Fn", "Two")}},
		"a renamed function has another description": {before: []string{one, two, described("Fn", "One")}, after: []string{one, two, described("Next", "Two")}},
	})
}
