//go:build releasedata

package main

import (
	"os"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file has the apps that lose or retain data. Most of their runs are stopped by a signal, which kills or cancels the command. A
// database keeps such a run busy, because the sandbox is slow to create or delete it.

const (
	consenting = " --allow-change stateful=**"
	owner      = `"MasterUsername": "owner", "AllocatedStorage": "20"`
)

// stopWhen runs a command in a slow sandbox, and sends it a signal once each of some resources has an event of its type.
func (s standalone) stopWhen(signal os.Signal, line string, due map[string]runlog.EventType) {
	events := "apps/" + s.name + "/events.jsonl"
	cmd := s.command(s.line(line) + " --sandbox-speed 10 --json-into " + events)
	check(cmd.Start())

	for logicalID, event := range due {
		s.awaitEvent(events, logicalID, event)
	}
	time.Sleep(2 * time.Second)
	stop(cmd, signal)
}

// declareTables writes a stack and a nested stack that each have a table with a partition key, and further resources.
func (s standalone) declareTables(key string, more ...string) {
	own := `"Table": ` + table(key, "", "")
	s.declare(append(more, own, `"Nested": `+s.writeNested(s.name, "Table", own))...)
}

// stopDeploy stops a deploy that has replaced both tables, and has deleted neither the old ones nor the table Removed.
func (s standalone) stopDeploy(signal os.Signal) {
	s.declareTables("id", `"Removed": `+table("removed", "", ""))
	s.run(s.line("deploy"))

	s.declareTables("orderId", `"Database": `+dependingOn("Nested", database(owner)))
	s.stopWhen(signal, "deploy --force-stateful-recreation", map[string]runlog.EventType{"Database": runlog.OpStarted})
}

// stopCleanup stops a deploy that has deleted the table Removed, and is deleting a database. A nested stack with a table would follow.
func (s standalone) stopCleanup(signal os.Signal) {
	kept := `"App": ` + app(s.name, `"created"`)
	s.declare(kept, `"Removed": `+table("removed", "", ""), `"Database": `+dependingOn("Nested", database(owner)),
		`"Nested": `+s.writeNested(s.name, "App", `"Last": `+table("last", "", "")))
	s.run(s.line("deploy"))

	s.declare(kept)
	s.stopWhen(signal, "deploy"+consenting, map[string]runlog.EventType{"Removed": runlog.OpDone, "Database": runlog.OpStarted})
}

// stopDestroy stops a destroy that has released the key of a retained table, and is deleting a database. The table would follow.
func (s standalone) stopDestroy(signal os.Signal) {
	s.declare(`"Key": `+encryptionKey, `"Table": `+encryptedTable("Key"), `"Database": `+dependingOn("Table", database(owner)))
	s.run(s.line("deploy"))

	s.stopWhen(signal, "destroy --delete-retained=false", map[string]runlog.EventType{"Database": runlog.OpStarted})
}

// dependingOn adds a dependency to the template JSON of a resource.
func dependingOn(logicalID, resource string) string {
	return `{"DependsOn": "` + logicalID + `", ` + resource[1:]
}

const encryptionKey = `{"Type": "AWS::KMS::Key", "DeletionPolicy": "Delete"}`

// encryptedTable returns the template JSON of a retained table that needs a key of its stack.
func encryptedTable(key string) string {
	return table("id", `"DeletionPolicy": "Retain", `,
		`"SSESpecification": {"SSEEnabled": true, "SSEType": "KMS", "KMSMasterKeyId": {"Fn::GetAtt": ["`+key+`", "Arn"]}}, `)
}

// keepKey releases two encrypted tables. One key is released with its table. The next commit removes the other key.
func (s standalone) keepKey() {
	kept := `"App": ` + app("keys", `"created"`)
	s.declare(kept, `"Key": `+encryptionKey, `"Table": `+encryptedTable("Key"), `"OtherKey": `+encryptionKey, `"OtherTable": `+encryptedTable("OtherKey"))
	s.atCommit().run(s.line("deploy --message launch"))

	s.declare(kept, `"Key": `+encryptionKey)
	s.atCommit().run(s.line("deploy" + consenting))
	s.declare(kept)
}

// deploySavedLoss deletes a secret by a saved plan, which is the consent to that.
func (u *user) deploySavedLoss() {
	kept := `"App": ` + app("losing", `"created"`)
	u.writeStack("losing", kept+`, "Secret": `+secret("losing", `"SecretString": "test"`))
	u.run("deploy --app apps/losing --yes")

	u.writeStack("losing", kept)
	u.run("plan --app apps/losing --out apps/losing.json --allow-change destructive=losing/App")
	u.run("deploy --plan apps/losing.json")
	u.run("destroy --app apps/losing --yes")
}
