package e2e

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

const (
	unretainedKey = `"Key": {"Type": "AWS::KMS::Key"}`
	arnOfKey      = `{"Fn::GetAtt": ["Key", "Arn"]}`
	// The simulated AWS would otherwise delete the retained resources too.
	destroyRetaining = "destroy --all --yes --delete-retained=false --app "
)

func encryptedQueue(policy, key string) string {
	return `"Jobs": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "` + policy + `", "Properties": {"KmsMasterKeyId": ` + key + `}}`
}

func (w groupWorld) wantKey(want bool) {
	w.Helper()
	live, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{})
	if err != nil {
		w.Fatal(err)
	}
	if got := slices.ContainsFunc(live, func(r sandbox.Resource) bool { return r.Type == "AWS::KMS::Key" }); got != want {
		w.Errorf("the key exists: %t, want %t", got, want)
	}
}

func TestTheKeyOfKeptDataIsRetained(t *testing.T) {
	const (
		alias    = `"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/jobs", "TargetKeyId": ` + arnOfKey + `}}`
		database = `"Jobs": {"Type": "AWS::RDS::DBCluster", "Properties": {"Engine": "aurora-postgresql", "MasterUsername": "postgres",
			"ManageMasterUserPassword": true, "StorageEncrypted": true, "KmsKeyId": ` + arnOfKey + `}}`
	)
	for name, c := range map[string]struct {
		data  []string
		flags string
		kept  bool
	}{
		"a retained queue":       {data: []string{encryptedQueue("Retain", arnOfKey)}, kept: true},
		"through an alias":       {data: []string{alias, encryptedQueue("Retain", refTo("Alias"))}, kept: true},
		"a final snapshot":       {data: []string{database}, kept: true},
		"a skipped snapshot":     {data: []string{database}, flags: " --skip-final-snapshot"},
		"a deleted queue":        {data: []string{encryptedQueue("Delete", arnOfKey)}},
		"a queue of another key": {data: []string{encryptedQueue("Retain", `"alias/aws/sqs"`)}},
	} {
		for _, command := range []string{"destroy", "deploy"} {
			t.Run(name+" in a "+command, func(t *testing.T) {
				w := newGroupWorld(t)
				w.synth("Data", templateWith(append(slices.Clone(c.data), unretainedKey)...))
				w.expect(0, deployAll)
				w.synth("Data", oneTopic)
				line := map[string]string{"destroy": destroyRetaining + w.app, "deploy": deployAll + " --force-stateful-recreation"}[command]
				shown := map[bool]string{true: "kept of Jobs needs this key", false: "!needs this key"}[c.kept]

				w.expect(0, line+c.flags, shown)

				w.wantKey(c.kept)
			})
		}
	}
}

func TestTheKeyOfAnotherStacksDataIsRetained(t *testing.T) {
	eachReferenceKind(t, func(w groupWorld, k referenceKind) {
		w.synth("Keys", k.publishing("Keys", "Key", unretainedKey), "Data<Keys", templateWith(encryptedQueue("Retain", k.read("Keys", "Key"))))
		w.expect(0, deployAll)

		w.expect(0, destroyRetaining+w.app, "kept of Data/Jobs needs this key")

		w.wantKey(true)
	})
}

func TestTheKeyOfANestedStacksDataIsRetained(t *testing.T) {
	const inner = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json", "aws:asset:property": "TemplateURL"},
		"Properties": {"TemplateURL": "https://example.com/inner.json", "Parameters": {"Key": ` + arnOfKey + `}}}`
	for name, command := range map[string]string{"destroy": destroyRetaining, "deploy": deployAll + " --app "} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", templateWith(unretainedKey, inner))
			testfiles.Write(t, w.app, "inner.json", `{"Parameters": {"Key": {"Type": "String"}}, "Resources": {`+encryptedQueue("Retain", refTo("Key"))+`}}`)
			w.expect(0, deployAll)
			w.synth("Data", oneTopic)

			w.expect(0, command+w.app, "needs this key")

			w.wantKey(true)
		})
	}
}

func TestARollbackKeepsTheKeyOfWhatItRetains(t *testing.T) {
	w := newGroupWorld(t)
	resources := []string{unretainedKey, encryptedQueue("Retain", arnOfKey)}
	const fails = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Jobs"}`
	w.synth("Data", templateWith(append(slices.Clone(resources), fails)...))
	w.expect(1, deployAll)
	w.wantKey(true)

	w.synth("Data", templateWith(resources...))
	w.expect(0, deployAll)

	w.expect(0, "destroy --all --yes --app "+w.app)
	w.wantKey(false)
}

func TestAPreviewDeletesItsKeyWithItsData(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data-pr-1", templateWith(unretainedKey, encryptedQueue("Retain", arnOfKey)))
	w.expect(0, deployAll+" --preview pr-1")

	w.expect(0, "destroy --preview pr-1 --yes --delete-retained=false")

	w.wantLive()
}

func TestALaterDeployKeepsTheKeyOfKeptData(t *testing.T) {
	const (
		alias    = `"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/jobs", "TargetKeyId": ` + arnOfKey + `}}`
		database = `"Jobs": {"Type": "AWS::RDS::DBCluster", "Properties": {"Engine": "aurora-postgresql", "MasterUsername": "postgres",
			"ManageMasterUserPassword": true, "StorageEncrypted": true, "KmsKeyId": ` + arnOfKey + `}}`
		replaceable = `"Jobs": {"Type": "AWS::SQS::Queue", "UpdateReplacePolicy": "Retain", "Properties": {"KmsMasterKeyId": ` + arnOfKey + `}}`
		replacement = `"Jobs": {"Type": "AWS::SQS::Queue", "UpdateReplacePolicy": "Retain", "Properties": {"QueueName": "other"}}`
	)
	for name, c := range map[string]struct {
		first, second []string
		kept          bool
	}{
		"a retained queue": {first: []string{encryptedQueue("Retain", arnOfKey)}, kept: true},
		"by the key's ID":  {first: []string{encryptedQueue("Retain", refTo("Key"))}, kept: true},
		"through an alias": {first: []string{alias, encryptedQueue("Retain", refTo("Alias"))}, kept: true},
		"a final snapshot": {first: []string{database}, kept: true},
		"a replaced queue": {first: []string{replaceable}, second: []string{replacement}, kept: true},
		"a deleted queue":  {first: []string{encryptedQueue("Delete", arnOfKey)}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", templateWith(append(slices.Clone(c.first), unretainedKey)...))
			w.expect(0, deployAll)
			w.synth("Data", templateWith(append(slices.Clone(c.second), unretainedKey)...))
			w.expect(0, deployAll+anyLoss)
			w.synth("Data", oneTopic)
			shown := map[bool]string{true: "Jobs needs this key; delete the key in KMS", false: "!needs this key"}[c.kept]

			w.expect(0, "diff --all", shown)
			w.expect(0, deployAll+anyLoss)

			w.wantKey(c.kept)
		})
	}
}

func TestALaterDestroyKeepsTheKeyOfAnotherStacksData(t *testing.T) {
	eachReferenceKind(t, func(w groupWorld, k referenceKind) {
		w.synth("Keys", k.publishing("Keys", "Key", unretainedKey), "Data<Keys", templateWith(encryptedQueue("Retain", k.read("Keys", "Key"))))
		w.expect(0, deployAll)
		w.expect(0, "destroy Data --yes --delete-retained=false --app "+w.app)
		w.wantStacks("Keys")

		w.expect(0, destroyRetaining+w.app, "kept of Data/Jobs needs this key")

		w.wantKey(true)
	})
}

func TestAKeyIsKeptAfterItsAliasIsGone(t *testing.T) {
	const alias = `"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/jobs", "TargetKeyId": ` + arnOfKey + `}}`
	w := newGroupWorld(t)
	w.synth("Keys", templateWith(unretainedKey, alias), "Data<Keys", templateWith(encryptedQueue("Retain", `"alias/jobs"`)))
	w.expect(0, deployAll)
	w.expect(0, "destroy Data --yes --delete-retained=false --app "+w.app)
	w.synth("Keys", templateWith(unretainedKey))
	w.expect(0, deployAll)

	w.expect(0, destroyRetaining+w.app, "kept of Data/Jobs needs this key")

	w.wantKey(true)
}

func TestALaterDeployKeepsTheKeyOfARemovedNestedStack(t *testing.T) {
	for name, policies := range map[string]struct{ stack, queue string }{
		"its queue is retained": {"Delete", "Retain"},
		"it is retained":        {"Retain", "Delete"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", templateWith(unretainedKey, `"Inner": {"Type": "AWS::CloudFormation::Stack", "DeletionPolicy": "`+policies.stack+`",
				"Metadata": {"aws:asset:path": "inner.json", "aws:asset:property": "TemplateURL"},
				"Properties": {"TemplateURL": "https://example.com/inner.json", "Parameters": {"Key": `+arnOfKey+`}}}`))
			testfiles.Write(t, w.app, "inner.json", `{"Parameters": {"Key": {"Type": "String"}}, "Resources": {`+encryptedQueue(policies.queue, refTo("Key"))+`}}`)
			w.expect(0, deployAll)
			w.synth("Data", templateWith(unretainedKey))
			w.expect(0, deployAll+anyLoss)
			w.synth("Data", oneTopic)

			w.expect(0, deployAll, "Jobs needs this key")

			w.wantKey(true)
		})
	}
}

func TestALaterRollbackKeepsTheKeyOfAnotherStacksData(t *testing.T) {
	const (
		alias = `"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/jobs", "TargetKeyId": ` + arnOfKey + `}}`
		fails = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Alias"}`
	)
	w := newGroupWorld(t)
	w.synth("Keys", templateWith(unretainedKey, alias, fails), "Data", templateWith(encryptedQueue("Retain", `"alias/jobs"`)))
	w.expect(1, "deploy Keys --yes --no-rollback")
	w.expect(0, "deploy Data --yes")
	w.expect(0, "destroy Data --yes --delete-retained=false --app "+w.app)

	w.expect(0, "rollback Keys --yes", "kept of Data/Jobs needs this key")

	w.wantKey(true)
}

func TestTheKeyIsDeletedWithDataThatIsNoLongerRetained(t *testing.T) {
	const fails = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Jobs"}`
	w := newGroupWorld(t)
	w.synth("Data", templateWith(unretainedKey, encryptedQueue("Retain", arnOfKey), fails))
	w.expect(1, deployAll)
	w.synth("Data", templateWith(unretainedKey, encryptedQueue("Delete", arnOfKey)))
	w.expect(0, deployAll)

	w.expect(0, destroyRetaining+w.app, "!needs this key")

	w.wantLive()
}

func TestAnEarlierKeyAndANamedAliasAreRetainedWithTheirData(t *testing.T) {
	const (
		newer = `"Newer": {"Type": "AWS::KMS::Key"}`
		alias = `"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/jobs", "TargetKeyId": {"Ref": "Newer"}}}`
	)
	w := newGroupWorld(t)
	for _, key := range []string{arnOfKey, refTo("Alias")} {
		w.synth("Data", templateWith(unretainedKey, newer, alias, encryptedQueue("Retain", key)))
		w.expect(0, deployAll)
	}

	w.expect(0, destroyRetaining+w.app, "names its key by this alias")

	if got := w.liveOf("AWS::KMS::Key"); len(got) != 2 {
		t.Errorf("the keys are %q, want both", got)
	}
	if got := w.liveOf("AWS::KMS::Alias"); len(got) != 1 {
		t.Errorf("the aliases are %q, want one", got)
	}
}
