//go:build releasedata

package main

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file leaves resources that a stopping run has not waited for, and runs that wait until such a resource accepts a write.

// stream returns the template JSON of a stream with a custom name and further properties.
func stream(name, properties string) string {
	return `{"Type": "AWS::Kinesis::Stream", "DeletionPolicy": "Delete", "Properties": {"Name": "` + name + `", ` + properties + `}}`
}

// database returns the template JSON of a database with further properties.
func database(properties string) string {
	return `{"Type": "AWS::RDS::DBInstance", "DeletionPolicy": "Delete", "Properties": {"Engine": "postgres",
		"DBInstanceClass": "db.t4g.micro", "ManageMasterUserPassword": true, ` + properties + `}}`
}

// beginSlowDeploy starts a deploy of apps/{name} that takes as long as on AWS. It returns once the operation on a resource is under way.
func (u *user) beginSlowDeploy(name, logicalID string, flags ...string) *exec.Cmd {
	events := "apps/" + name + "/events.jsonl"
	check(os.RemoveAll(u.path("project/" + events)))
	cmd := u.command("deploy --app apps/" + name + " --yes --sandbox-speed 1 --json-into " + events + " " + strings.Join(flags, " "))
	cmd.Stderr = os.Stderr
	check(cmd.Start())

	u.awaitEvent(events, logicalID, runlog.OpStarted)
	time.Sleep(2 * time.Second)
	return cmd
}

// awaitEvent waits until the file of --json-into has an event of a resource.
func (u *user) awaitEvent(file, logicalID string, event runlog.EventType) {
	await(string(event)+" of "+logicalID+" in "+file, func() bool {
		written, _ := os.ReadFile(u.path("project/" + file)) // The command may not have created the file yet.
		for line := range strings.Lines(string(written)) {
			if strings.Contains(line, `"logicalId":"`+logicalID+`"`) && strings.Contains(line, `"`+string(event)+`"`) {
				return true
			}
		}
		return false
	})
}

// stop sends a signal to a command, and waits until the command has ended.
func stop(cmd *exec.Cmd, signal os.Signal) {
	check(cmd.Process.Signal(signal))
	_ = cmd.Wait() // The error only reports that the command was stopped.
}

// leaveUnfinished leaves a stream whose update to three shards is unfinished, and a group that was updated under an UpdatePolicy.
func (u *user) leaveUnfinished() {
	write := func(maxSize, shards string) {
		u.writeStack("unfinished", `"Stream": `+stream("unfinished", `"ShardCount": `+shards)+`,
			"Group": {"Type": "AWS::AutoScaling::AutoScalingGroup", "UpdatePolicy": {"AutoScalingRollingUpdate": {"MaxBatchSize": 2}},
				"Properties": {"MinSize": "0", "MaxSize": "`+maxSize+`", "AvailabilityZones": ["us-east-1a"], "LaunchConfigurationName": "launch"}}`)
	}
	const deploy = "deploy --app apps/unfinished --yes --disable-validation"
	write("1", "1")
	u.run(deploy)
	write("2", "1")
	u.run(deploy)

	// The next deploy stops the run of a killed one, and takes over its wait.
	write("2", "2")
	stop(u.beginSlowDeploy("unfinished", "Stream"), os.Kill)
	u.run(deploy)

	write("2", "3")
	stop(u.beginSlowDeploy("unfinished", "Stream"), os.Interrupt)
}

// awaitUnfinishedDatabase starts a deploy whose update waits for a database that a cancelled deploy has created.
func (u *user) awaitUnfinishedDatabase() *exec.Cmd {
	write := func(storage string) {
		u.writeStack("unwritable", `"Database": `+database(`"MasterUsername": "owner", "AllocatedStorage": "`+storage+`"`))
	}
	write("20")
	stop(u.beginSlowDeploy("unwritable", "Database"), os.Interrupt)
	write("30")
	return u.beginSlowDeploy("unwritable", "Database")
}

// awaitUnfinishedStream leaves a deploy whose update waits for a stream that a cancelled deploy has created. Streams must be stalled.
func (a *account) awaitUnfinishedStream(ctx context.Context, u *user, runs runlog.Store) {
	write := func(commit string) {
		u.writeStack("unwritable", `"Unwritable": `+stream("unwritable", `"Tags": [{"Key": "commit", "Value": "`+commit+`"}]`)+`,
			"Awaited": `+customResource("small"))
	}
	write("first")
	cancelled := u.detach("deploy --app apps/unwritable --yes")
	a.awaitStored(`logicalId:Unwritable,.*handle:`)
	a.awaitRequest("Awaited", 1)

	// A stopping run keeps waiting for a handler, and so chooses further waves.
	u.kill("cancel "+cancelled, func() {
		await("a wave of the stopping run", func() bool { return a.stores(`"stopping":true`) })
	})
	a.respond("Awaited", 1)
	await("the cancelled run to close", func() bool { return must(runs.Header(ctx, cancelled)).Status == runlog.StatusClosed })
	stack := addrs.StackRef{Account: fakeaws.Account, Region: fakeaws.Region, Name: "unwritable"}
	must(a.asCaller(ctx).Queries.View(ctx, stackview.Query{Subject: stackview.Details, Stacks: []addrs.StackRef{stack}}))

	// The waiting update keeps the value that it has read, although the secret changes.
	commit := &fakeaws.Secret{Versions: map[string]string{}}
	commit.Put("read", "second")
	a.With(func(c *fakeaws.Contents) { c.Secrets["commit"] = commit })
	write("{{resolve:secretsmanager:commit}}")
	u.detach("deploy --app apps/unwritable --yes")
	a.awaitStored(`phase:writable`)
	a.With(func(*fakeaws.Contents) { commit.Put("later", "third") })
}

// stores reports whether an object of the state bucket contains a text, apart from white space.
func (a *account) stores(text string) (found bool) {
	a.With(func(c *fakeaws.Contents) {
		for _, object := range c.Buckets[fakeplane.StateBucket] {
			found = found || strings.Contains(strings.Join(strings.Fields(string(object.Body())), ""), text)
		}
	})
	return found
}
