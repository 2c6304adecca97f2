package e2e

import "testing"

func TestTheWayOutOfDeleteExistingOnTheStacksOwnRecord(t *testing.T) {
	app := func(name string, deleteExisting bool) string {
		record := `"Type": "AWS::Route53::RecordSet", "Properties": {"HostedZoneId": "Z1", "Name": "` + name +
			`", "Type": "A", "TTL": "60", "ResourceRecords": ["192.0.2.1"]}`
		if !deleteExisting {
			return templateWith(`"Dns": {` + record + `}`)
		}
		return templateWith(loggingFunction, `"Dns": {"DependsOn": "Delete", `+record+`}`,
			`"Delete": {"Type": "Custom::DeleteExistingRecordSet", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]},
				"HostedZoneId": "Z1", "RecordName": "`+name+`", "RecordType": "A"}}`)
	}
	w := newGroupWorld(t)
	u := w.user(deployKeepingData)
	w.synth("Web", app("api.example.com.", false))
	w.deployAs(u)

	w.synth("Web", app("api.example.com.", true))
	u.Acts["Remove deleteExisting"] = func() { w.synth("Web", app("api.example.com.", false)) }
	w.getOut(u, "deleteExisting would delete Dns")

	// The handler may free another name for the record.
	w.synth("Web", app("www.example.com.", true))
	w.expect(0, "deploy --yes")
}

func TestALargerDiskReplacesAnInstance(t *testing.T) {
	instance := func(ebs string) string {
		return templateWith(`"Box": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "ami-11111111", "InstanceType": "t3.small",
			"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {` + ebs + `}}]}}`)
	}
	w := newGroupWorld(t)
	w.synth("Web", instance(`"VolumeSize": 100`))
	w.expect(0, "deploy --yes")
	first := w.deployed("Box").PhysicalID

	w.synth("Web", instance(`"VolumeSize": 100, "DeleteOnTermination": false`))
	w.expect(0, "deploy --require-approval destructive", "!may replace")

	w.synth("Web", instance(`"VolumeSize": 200, "DeleteOnTermination": false`))
	w.expect(1, "deploy --require-approval stateful", "may replace")
	w.expect(1, "deploy --yes", "--allow-change stateful=Web/Box")
	w.expect(0, "deploy --yes --allow-change stateful=Web/Box")
	if w.deployed("Box").PhysicalID == first {
		t.Error("the instance was not replaced")
	}
}

func TestOnlineReshardingReachesNoLevel(t *testing.T) {
	cache := func(layout string) string {
		return templateWith(`"Cache": {"Type": "AWS::ElastiCache::ReplicationGroup", "UpdatePolicy": {"UseOnlineResharding": true},
			"Properties": {"ReplicationGroupDescription": "sessions", "Engine": "redis", "CacheNodeType": "cache.t4g.micro", ` + layout + `}}`)
	}
	w := newGroupWorld(t)
	w.synth("Web", cache(`"NumNodeGroups": 1`))
	w.expect(0, "deploy --yes")

	// The cache stays in its own stack after the first change.
	for _, layout := range []string{`"NumNodeGroups": 2`, `"NumNodeGroups": 3`, `"NumNodeGroups": 3, "ReplicasPerNodeGroup": 2`} {
		w.synth("Web", cache(layout))
		w.expect(0, "deploy --require-approval destructive --force-stateful-recreation", "stack of its own", "!replace", "!not followed")
	}
}
