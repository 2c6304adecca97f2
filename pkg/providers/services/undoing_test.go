package services

import (
	"slices"
	"testing"
	"time"
)

func TestARollbackKeepsIrreversibleChanges(t *testing.T) {
	req := updating("AWS::EC2::Volume", "v", `{"Size": 2}`, `{"Size": 1}`)
	grown := exchange{"DescribeVolumes", "", "<R><volumeSet><item><volumeId>v</volumeId><size>2</size></item></volumeSet></R>"}
	runScript(t, req, "InvalidParameterValue", grown, exchange{"ModifyVolume", "Size=1", xmlError("InvalidParameterValue")})
	req.Undoing = true
	runScript(t, req, "", grown, grown, grown)

	req = updating("AWS::RDS::DBInstance", "d", `{"AllocatedStorage": 40, "EngineVersion": "16.9", "MultiAZ": true}`,
		`{"AllocatedStorage": 20, "EngineVersion": "16.8", "MultiAZ": false}`)
	req.Undoing = true
	upgraded := exchange{"Describe*", "", `<DBInstances><DBInstance><DBInstanceStatus>available</DBInstanceStatus>
		<AllocatedStorage>40</AllocatedStorage><EngineVersion>16.9</EngineVersion></DBInstance></DBInstances>`}
	runScriptEvery(t, 2*time.Second, req, "", slices.Concat([]exchange{upgraded, {"Modify*", "AllocatedStorage=40 MultiAZ=false !EngineVersion", ""}}, times(7, upgraded))...)
}
