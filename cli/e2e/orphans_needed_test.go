package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

const (
	newNetwork = `"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		"Used": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.0.0.0/24"}},
		"Spare": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.0.1.0/24"}}`
	// retainedDatabase takes the expression for its subnet.
	retainedDatabase = `"Group": {"Type": "AWS::DocDB::DBSubnetGroup", "Properties": {"DBSubnetGroupDescription": "d", "SubnetIds": [%s]}},
		"Db": {"Type": "AWS::DocDB::DBCluster", "DeletionPolicy": "Retain", "Properties": {"DBSubnetGroupName": {"Ref": "Group"}}}`
)

// synthDatabase makes the app a stack with a new network and a retained database in it. layout says which of them are in nested stacks.
// If fails is true, the stack of the database fails after it, or else the parent if the layout ends with "parent fails".
func (w groupWorld) synthDatabase(layout string, fails bool) {
	failAfter := func(id string, here bool) string {
		if !fails || !here {
			return ""
		}
		return `, "Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "` + id + `"}`
	}
	nest := func(id, parameters, body string) string {
		w.write(id+".json", body)
		return fmt.Sprintf(`%q: {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "%[1]s.json"},
			"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/%[1]s-%t.json", "Parameters": {%s}}}`, id, fails, parameters)
	}
	network := newNetwork
	subnet := `{"Ref": "Used"}`
	if strings.Contains(layout, "network") {
		network = nest("Net", "", `{"Resources": {`+newNetwork+`}, "Outputs": {"Id": {"Value": `+subnet+`}}}`)
		subnet = `{"Fn::GetAtt": ["Net", "Outputs.Id"]}`
	}
	resources := network + "," + fmt.Sprintf(retainedDatabase, subnet) + failAfter("Db", true)
	inParent := strings.HasSuffix(layout, "parent fails")
	switch {
	case strings.Contains(layout, "database"):
		database := fmt.Sprintf(retainedDatabase, `{"Ref": "Subnet"}`) + failAfter("Db", !inParent)
		resources = network + "," + nest("Data", `"Subnet": `+subnet, `{"Parameters": {"Subnet": {"Type": "String"}}, "Resources": {`+database+`}}`) +
			failAfter("Data", inParent)
	case strings.Contains(layout, "together"):
		resources = nest("All", "", templateWith(network, fmt.Sprintf(retainedDatabase, subnet))) + failAfter("All", true)
	}
	w.synth("App", templateWith(plainQueue, resources))
}

func TestARollbackKeepsWhatARetainedResourceUses(t *testing.T) {
	t.Parallel()
	const kept = "stays in AWS as an orphan, because the retained "
	named := []string{kept + "AWS::DocDB::DBCluster", kept + "AWS::DocDB::DBSubnetGroup", kept + "AWS::EC2::Subnet", "!could not", "!not rolled back"}
	for _, layout := range sample.Of(t, []string{
		"one stack", "nested together", "nested database", "nested database, parent fails", "nested network", "nested network and database",
	}) {
		for _, how := range []string{"automatic", "later"} {
			t.Run(layout+", "+how, func(t *testing.T) {
				w := newGroupWorld(t)
				w.synthDatabase(layout, true)
				if how == "automatic" {
					w.expect(1, deployAll, named...)
				} else {
					w.expect(1, deployAll+" --no-rollback")
					w.expect(0, "rollback App --yes", append([]string{"4 left in AWS"}, named...)...)
				}
				orphans := w.live()
				if len(orphans) != 4 {
					t.Fatalf("the sandbox has %q, want the database, its subnet group, one subnet and the VPC", orphans)
				}
				w.synthDatabase(layout, false)
				w.expect(0, deployAll)
				if live := w.live(); len(live) != len(orphans)+2 {
					t.Errorf("the sandbox has %q, want %q with a subnet and a queue", live, orphans)
				}
				w.expect(0, "diff --fail", "!orphan")
			})
		}
	}
}

func TestAPreviewDeletesWhatARollbackHasKeptForAnOrphan(t *testing.T) {
	t.Parallel()
	for _, layout := range []string{"one stack", "nested network"} {
		t.Run(layout, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthDatabase(layout, true)
			w.expect(1, deployPreview+" --no-rollback")
			// A preview ignores Retain, so only this flag leaves the database.
			w.expect(0, "rollback App --yes --orphan Db", "because the retained AWS::EC2::Subnet")
			w.expect(0, destroyPreview)
			w.wantLive()
			w.wantStacks()
		})
	}
}

func TestARollbackKeepsASecretOrWhatAWSRefusesToDelete(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		resources string
		orphans   int
	}{
		"the secret of a database": {`"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"GenerateSecretString": {"ExcludePunctuation": true}}},
			"Kept": {"Type": "AWS::DocDB::DBCluster", "DeletionPolicy": "Retain", "Properties": {
				"MasterUsername": "root", "MasterUserPassword": {"Fn::Sub": "{{resolve:secretsmanager:${Secret}:SecretString:::}}"}}}`, 2},
		"types that no list has": {`"Flags": {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "flags"}},
			"Profile": {"Type": "AWS::AppConfig::ConfigurationProfile", "Properties": {"ApplicationId": {"Ref": "Flags"}, "Name": "flags", "LocationUri": "hosted"}},
			"Kept": {"Type": "AWS::AppConfig::HostedConfigurationVersion", "DeletionPolicy": "Retain", "Properties": {
				"ApplicationId": {"Ref": "Flags"}, "ConfigurationProfileId": {"Ref": "Profile"}, "Content": "{}", "ContentType": "application/json"}}`, 3},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(c.resources, `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Kept"}`))
			w.expect(1, deployAll, "stays in AWS as an orphan, because the retained ", "!could not", "!not rolled back")
			orphans := w.live()
			if len(orphans) != c.orphans {
				t.Fatalf("the sandbox has %q, want %d orphans", orphans, c.orphans)
			}
			w.synth("App", templateWith(c.resources))
			w.expect(0, "deploy --all --require-approval stateful")
			w.expect(0, "diff --fail", "!orphan")
			if live := w.live(); len(live) != len(orphans) {
				t.Errorf("the sandbox has %q, want only %q", live, orphans)
			}
		})
	}
}
