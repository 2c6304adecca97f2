package releases_test

import (
	"archive/zip"
	"bytes"
	"database/sql"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

// samples maps each stored format in docs/maintainers/compatibility.md to patterns that find examples of it in a release's test data. Every pattern
// must match at least one stored item (see the type entry). A pattern is a regular expression for the item's whole name. It may be followed
// by a space and by text that the item must contain. For example, `s3:cdkd/.*/state.json "slipwayResolved"` finds the state files that have
// that field.
var samples = map[string][]string{
	"State":               {`s3:cdkd/.*/state.json`, `s3:cdkd/web~Worker/us-east-1/state.json`, `s3:cdkd/.*/eu-west-1/state.json`},
	"Resolved references": {`s3:cdkd/.*/state.json "slipwayResolved"`},
	"Unfinished migration from or to CloudFormation": {`s3:cdkd/.*/state.json "slipwayHandover"`},
	"Former CloudFormation stack ID and name":        {`s3:cdkd/.*/state.json "slipwayFormerly"`},
	"Stack lock":                                      {`s3:cdkd/[^_].*/lock.json`},
	"Lock for imports and moves":                      {`s3:cdkd/_owners/global/lock.json`},
	"Rollback journal":                                {`s3:cdkd/.*/rollback-journal.json`},
	"Deployment events":                               {`s3:cdkd/.*/deployments/.*.jsonl`, `s3:cdkd/.*/deployments/index.json`},
	"Resources that a destroy retained":               {`s3:cdkd/.*/retained.json`},
	"Exports index":                                   {`s3:cdkd/_index/.*/exports.json`},
	"Asset storage marker":                            {`s3:cdkd-bootstrap/.*.json`},
	"Sidecar":                                         {`s3:slipway/stacks/.*/sidecar.json`, `s3:slipway/.*/sidecar.json "account":"` + releases.PartnerAccount},
	"Sidecar of a stack under `--state-prefix`":       {`s3:slipway/prefixes/team/stacks/.*/sidecar.json`, `s3:team/.*`},
	"Entry in the queue for a lock":                   {`s3:slipway/stacks/.*/queue/.*.json`},
	"Resources that a removed control plane retained": {`s3:slipway/kept/.*/state.json`},
	"Mark of a complete drift baseline":               {`s3:cdkd/.*/state.json "slipwayBaseline"`},
	"Stack of another account": {
		`s3:cdkd/_accounts/\d+/.*/state.json`, `s3:cdkd/_accounts/\d+/_index/.*/exports.json`,
		`s3:slipway/prefixes/cdkd/_accounts/\d+/stacks/.*/sidecar.json`,
	},
	"Assets of retained resources": {`s3:slipway/retained-assets/.*.json`},
	"Export to CloudFormation":     {`s3:slipway/exported/.*.json`},

	"A resource's own CloudFormation stack":      {`sqlite:cdkd/own-stack/.*/state.json "slipwayOwnStack"`},
	"Stack ID of a custom resource":              {`s3:cdkd/.*/state.json "slipwayStackId"`},
	"Encrypted `NoEcho` attributes":              {sidecar + ` "` + fakeaws.SecretResource + `.@"`},
	"Sources of exports, and imported values":    {sidecar + ` "crossStack":{"sources"`, sidecar + ` "crossStack":{"imports"`},
	"Values that a deploy has read from outside": {sidecar + ` "outside"`},
	"Claims":                   {`s3:slipway/claims/.*.json`},
	"Index of groups":          {`s3:slipway/groups/.*/groups.json`},
	"Group and app of a stack": {sidecar + ` "group"`, sidecar + ` "app"`, `s3:cdkd/.*/state.json "slipwayPreview"`},

	"Rule for generated names":                                      {sidecar + ` "balancedNames"`},
	"Mark of a resource that was deleted first":                     {journal + ` "slipwayDeletedFirst"`},
	"Series of a journal's segments":                                {sidecar + ` "slipwaySeries"`, journal + ` "slipwaySeries"`},
	"Mark of a custom resource whose subject was moved or released": {`s3:cdkd/.*/state.json "slipwayLeftBy"`},
	"Digests of the secrets that were sent":                         {`s3:cdkd/.*/state.json "slipwaySent"`},
	"Count of a secret's updates":                                   {`s3:cdkd/.*/state.json "slipwayRevision"`, history + ` "revisions"`},
	"ID of a version that an update has written to a secret":        {`secret:rotated/slipway-\d+-[0-9a-f]{12}-.*`},
	"Creation tag of a preview's resource":                          {`s3:cdkd/.*/state.json "slipwayMark"`},

	"Former logical ID of a renamed resource's secret attribute": {sidecar + ` for` + fakeaws.SecretResource + `Key"`},
	"Sources of outputs, values of weak references, and consumers in other accounts": {
		sidecar + ` "sources":{"output|`, `s3:slipway/.*/sidecar.json "imports":[{"name":"output|`, sidecar + ` "readers"`,
	},
	"Resources that refer to a recreated one":      {sidecar + ` "stale":{`},
	"Name that is the `Ref` of a security group":   {`s3:cdkd/.*/state.json "slipwayRef"`},
	"Zones that `Fn::GetAZs` omits":                {sidecar + ` "omittedZones"`},
	"Role of the last successful deploy":           {sidecar + ` "role":"arn:`},
	"Assets that have moved in from another stack": {sidecar + ` "movedAssets"`},
	"Registration of a state bucket":               {`s3:_slipway/state-buckets/\d+/.*`},
	"Applied moves":                                {`s3:slipway/moves/.*.json`},
	"Moves of a deployment":                        {run + `moves.json`, run + `request.json "moves":{`},
	"File of moves":                                {`file:project/apps/.*/slipway.moves.json`, `zip:slipway.moves.json`},

	"Lists in which an import has found extra items":                  {`s3:cdkd/.*/state.json "slipwayExtraItems"`},
	"Places of the accepted values":                                   {`s3:cdkd/.*/state.json "slipwayAccepted"`},
	"Retained resources that wait for their release":                  {sidecar + ` "retained":true`},
	"Orphans that a deploy has reported":                              {sidecar + ` "reportedOrphans"`},
	"Live values that an update has overwritten":                      {journal + ` "slipwayOverwritten"`},
	"Zones that `Fn::GetAZs` returns":                                 {sidecar + ` "zones"`},
	"Time that the failed attempts of an operation have taken":        {operation + ` "spent"`},
	"Mark of a stack that keeps the asset storage of `cdk bootstrap`": {sidecar + ` "cdkAssetStorage"`},
	"Entries that apply to a stack, or no longer do":                  {`s3:slipway/moves/.*.json "served":[`, `s3:slipway/moves/.*.json "passed":[`},
	"Entries and stacks of a deployment's app":                        {run + `request.json "moves":{"entries"`, run + `request.json }],"app":[`},
	"Construct paths and counts of moved resources": {
		run + `moves.json "constructs":[`, run + `moves.json "counts"`, run + `request.json "counts":{"in"`, run + `plan.json "moves":{"in"`,
		run + `view.json "movedPath"`, header + ` "moved":`,
	},
	"Asset storage that a run was prepared for": {run + `request.json "cdkStorage"`, run + `request.json "redirected"`, run + `plan.json "cdkStorage"`},
	"Origin of a run": {
		audit + ` "sourceUrl"`, audit + ` "key":"` + releases.InboxKey + `","version"`, rollout + `order.json "sourceUrl"`,
	},
	"Plans that steps make for themselves": {rollout + `journal/.* "judged"`},
	"Settings and commit of a synthesis":   {`zip:slipway.synth.json`},
	"The default limit on stacks, and their sizes": {
		run + `request.json "moreSmallStacks"`, `file:project/plan.json "moreSmallStacks"`, run + `plan.json "sizes"`,
	},

	"Declared properties that the read before an update lacked": {journal + ` "absent":[`},
	"Construct paths that the state lacks":                      {run + `plan.json "paths":{"App"`},
	"Earlier attributes of a custom resource, for its rollback": {run + `waves/\d+.json "earlier"`, run + `waves/\d+.json "earlierSealed"`},
	"Deploy that has superseded a run":                          {run + `approval.json "successor"`},
	"Latest deploys of a principal and group":                   {`s3:slipway/latest/.*.json`, `s3:slipway/latest/.*.json "waitsUntil"`},

	"Mark of an unfinished resource, and a group's update policy": {
		`s3:cdkd/.*/state.json "slipwayUnfinished"`, `sqlite:cdkd/unfinished/.*/state.json "slipwayUpdatePolicy"`,
	},
	"Properties of a plan's risks, and its SSM values": {
		riskyPlan + ` "broadens"`, riskyPlan + ` "fromSsm"`, riskyPlan + ` "switches"`, localRun + `view.json "ssmValues"`,
	},
	"Losses of whole properties, lost guards and kept access": {
		riskyPlan + ` "losses"`, riskyPlan + ` "judged"`, riskyPlan + ` "setting"`, riskyPlan + ` "kept"`,
	},
	"Switch to a resource that a deploy restores": {riskyPlan + ` "restored"`},
	"Generated output of a moved resource":        {run + `view.json "renamed":true`},
	"Routine gaps of a drift report":              {uploads + `reports/.* "routine"`},
	"Deploy whose plan nobody has reviewed":       {uploads + `submissions/.* "unreviewed"`, run + `request.json "unreviewed"`},
	"Failure that stops a stack":                  {run + `failed\..*\.json`},
	"Line of a caller's deploys":                  {`s3:slipway/latest/.*.json "line"`},
	"Revert in an audit record":                   {audit + ` "revert":{`, header + ` "revert":{`},
	"Stopping runs": {
		localRun + `cancel.json "implied"`, run + `waves/\d+.json "noRollback"`, run + `waves/\d+.json "stopping"`,
		localRun + `waves/\d+.json "takesOver"`, localRun + `waves/\d+.json "unsettled"`,
		header + ` "unfinished":[`, operation + ` "unfinished"`, operation + ` "stoppingSince"`, operation + ` "onlyReads"`,
	},
	"Waits for an unfinished resource, and stopped updates": {operation + ` "phase":"writable"`, `sqlite:operation/.* "unsent":"UPDATE"`},

	"Form of a secret's generated name": {
		sidecar + ` "twoPartNames"`, run + `plan.json "twoPartNames"`, run + `task.json "twoPartNames"`, run + `waves/\d+.json "twoPartName"`,
	},
	"Measured `Ref` of other types":                 {`s3:cdkd/measured/.*/state.json "slipwayRef"`},
	"Run of `watch`":                                {run + `request.json "watch":true`},
	"Unfinished resource in the details of a stack": {uploads + `reports/.* "unfinished":true`},
	"Retained resources that a run releases":        nil, // See releaseSamples.
	"Merged reverts":                                {run + `waves/\d+.json "sealedBy"`},
	"Final snapshots that a run skips":              {`file:project/apps/snapshotless.json "skipsSnapshot"`},
	"IAM identity of a run of `--direct`":           {run + `request.json "credentials"`, audit + ` "credentials"`},
	"Plan that waits for an approval":               {uploads + `submissions/.* "subject":"waiting"`, uploads + `reports/.* "warnings"`},
	"Version that began on a half-deployed stack":   {`sqlite:slipway/rollouts/versions/.*/versions.json "displaced"`},
	"Rollout that supersedes older ones":            {rollout + `order.json "supersede":true`},
	"Query for a caller's latest rollout":           {uploads + `rollouts/.* "query":"latest"`},
	"Freezes of the admission policy":               {`s3:slipway/policy.json "freezes"`},

	"Revisions of task and job definitions that are no new permission": {localRun + `request.json "revisions"`},

	"Deploy that changes an unfinished resource":         {run + `plan.json "noRollback"`, `sqlite:forecast/.* "noRollback"`},
	"Reuses that a rollback reverts":                     {sidecar + ` "reuses"`, run + `plan.json "listed":"delete"`},
	"Deployments of APIs that call a recreated function": {`sqlite:forecast/.* "redeployed"`},
	"Deletes that have found their resource in use": {
		`sqlite:slipway/stacks/busy/.*/sidecar.json "refusedDeletes"`, localRun + `waves/\d+.json "waitedEarlier"`,
		localRun + `waves/\d+.json "inUseAdvice"`, `sqlite:operation/.* "WaitedEarlier"`,
	},
	"Removed settings that a handler may reset":  {`file:project/apps/reset.json "resetByHandler"`},
	"Names of security groups in a printed plan": {run + `view.json "securityGroups"`, uploads + `reports/.* "securityGroups"`},
	"Ignored tags": {
		sidecar + ` "ignoreTags"`, run + `plan.json "ignoredTags":{`, run + `request.json "ignoredTags":[`, uploads + `reports/.* "ignoredTags":1`,
	},
	"Stacks and roles of rollouts": {
		`dynamodb:run#rollout-.* \"environments\"`, `dynamodb:run#rollout-.* \"byArn\"`, `dynamodb:run#rollouts/.* \"environments\"`,
		`dynamodb:run#rollouts/.* \"byArn\"`, rollout + `order.json "callerArn"`, uploads + `rollouts/.* "query":"board"`,
	},
	"Refusals and approvals of rollouts": {
		header + ` "status":"NEW","result"`, audit + ` "command":"rollout-step"`, audit + ` "policyVersion"`,
		audit + ` "approved":false,"principal":"` + fakeaws.UserID + `","principalArn":"` + fakeaws.UserARN + `","rollout"`,
		rollout + `journal/.* "refusals"`, rollout + `journal/.* "lastRejection"`,
	},
	"Overtaken steps":                             {rollout + `decisions/.* "result":"superseded"`, `dynamodb:run#rollout-.* \"result\":\"superseded\"`},
	"Template that a rollback restores":           {run + `plan.json "formerTemplate"`},
	"Values of an operation's dynamic references": {operation + ` "references":{"sealed"`},

	"Passes of a rollback":                                            {run + `rollback.json "pass"`},
	"Asset bucket of a storage with custom names":                     {run + `request.json "storageBucket"`},
	"Version of an app's CDK that is newer than the embedded schemas": {localRun + `request.json "newerCdk"`},
	"Resources that a stack's run has to await":                       {localRun + `request.json "awaited"`},
	"Resources that a run has not waited for":                         {`sqlite:header/.* "unstable":[`, `sqlite:operation/.* "unstable":true`},
	"Siblings of a wave":                                              {run + `waves/\d+.json "siblings"`},
	"Warnings of a plan":                                              {run + `view.json "warnings"`, run + `approval.json "warnings"`},
	"ARN of a requester, and count of drifted resources":              {header + ` "principalArn"`, header + ` "drifted"`},
	"Outcome of a deploy's rollback":                                  {header + ` "rollback":"complete"`},
	"What an operation waits for":                                     {operation + ` "waiting"`, operation + ` "reports"`},
	"Last requests of an operation, and the call that failed": {
		operation + ` "requests"`, operation + ` "call"`, `dynamodb:run#.* "requests"`, `dynamodb:run#.* "call"`,
	},
	"Latest writes of a stack and of those that it relies on": {
		header + ` "writes"`, operation + ` "writes"`, run + `waves/\d+.json "accessWritten"`,
	},

	"Stack or inbox in the names of a deployment's executions": {header + ` "subject"`, `s3:slipway/inbox/notices/.*.json "subject"`},
	"Publishers of an asset":                                   {`s3:slipway/asset-records/.*/record.json`, `s3:slipway/asset-records/.*/accepted/.*`},
	"Digest of a file asset":                                   {`metadata:.*/x-amz-meta-slipway-digest sha256:`},
	"Destinations of a stack's assets":                         {run + `request.json "assetUses"`},
	"Digest of a function's archive":                           {`s3:control-planes/slipway/[0-9a-f]{64}.zip`},

	"Unchanged stacks of a deployment":              {run + `plan.json "unchanged":[`},
	"Prunes that a rollout has postponed":           {rollout + `journal/.* "prunes"`},
	"File assets that have archives of their own":   {`zip:slipway-assets.json`},
	"Mark of the assets that a caller has deployed": {uploads + `deployed/.*`},
	"Notification that has not been sent yet":       {`s3:slipway/notifications/.*.json`},

	"Documents of a run": {
		run + `request.json`, run + `plan.json`, run + `rollback.json`, run + `view.json`, run + `queue.json`, run + `cancel.json`,
		run + `index.json`, run + `waves/\d+.json`, run + `decisions/\d+.json`,
	},
	"Progress of a state command":         {run + `task.json`},
	"Task tokens and early ends of waves": {run + `waits/\d+.json`, run + `waves/\d+.end.json`},
	"Macro expansion":                     {run + `macros/.*/\d+.json`, run + `macros/.*/result.json`},
	"Encrypted secrets":                   {run + `vault/.*`},
	"Template":                            {`s3:slipway/templates/.*.json`},
	"Event":                               {`dynamodb:run#\d.* "outline"`, `file:project/.*.jsonl`},
	"Run header and operation":            {`dynamodb:run#.*/header`, `dynamodb:ops#.*`},
	"Handle of an operation in flight": {
		`dynamodb:ops#.* "provider":"cloudcontrol"`, `dynamodb:ops#.* "provider":"direct"`, `dynamodb:ops#.* "provider":"custom"`,
	},
	"Run log of a control plane": {`dynamodb:run#.*`, `dynamodb:stack#.*`, run + `log/.*`},
	"Run log of `--direct`":      {`s3:slipway/log/runs/.*`, `s3:slipway/log/list/.*`, `s3:slipway/log/open/.*`, `s3:slipway/heads/.*`},
	"Executions of `--direct`":   {`s3:slipway/log/executions/.*`, `s3:slipway/log/running/.*`},
	"Processes of `--direct`":    {`s3:slipway/log/processes/.*`},
	"Keys of `--direct`":         {`ssm:/slipway/direct/.*`},

	"Chains of a wave":  {run + `waves/\d+.json "chains"`},
	"Approval of a run": {run + `approval.json`, run + `previews/.*.json`},
	"Task token of a run that waits for approval, the queue or another run": {run + `parked.json`},
	"Audit record": {audit},
	"Template that was read from a `TemplateURL`":               {run + `fetched/.*.json`},
	"Pointers to a stack's runs, and the time of the first one": {`dynamodb:stack#runs#.*`, `dynamodb:stack#runs/since`},
	"First events of a `--direct` run":                          {`s3:slipway/log/runs/.*/run.json "events"`},

	"Audit record of a read":      {`s3:slipway/audit-reads/.*.json`},
	"Runs that wait for a run":    {run + `followers/.*`},
	"Progress of a scheduled job": {`s3:slipway/schedules/.*/drift.json`, `s3:slipway/schedules/.*/gc.json`},

	"Resources and SSM values of a version, and reverted versions": {
		history + ` "stacks"`, history + ` "references"`, history + ` "entries"`, history + ` "reverted"`,
	},
	"Counter that orders rollouts": {`s3:slipway/rollouts/order/last.json`},
	"Rollout definition, replay log, approvals and cancellation": {
		rollout + `order.json`, rollout + `journal/.*`, rollout + `decisions/.*`, rollout + `stop.json`,
	},
	"Execution and secrets of an open rollout": {`s3:slipway/rollouts/open/.*`, `s3:slipway/rollouts/open/.* "sealed"`},
	"Cloud assembly of an open rollout":        {`file:project/.slipway/rollouts/.*`, `file:cache/slipway/rollouts/.*`},
	"Rollout events and receipts":              {`dynamodb:run#rollout-.*`, `dynamodb:run#receipt-.*`},
	"Versions of a stack":                      {history},
	"Assembly and parameters of a version":     {kept + `manifest.json`, kept + `parameters`, kept + `\w+-\d+`},
	"Simulated alarm":                          {`sqlite:slipway/sandbox/alarms/.*.json`},
	"Rollout messages":                         {uploads + `rollouts/.*`},

	"Descriptor":                        {`ssm:/slipway/control-plane`},
	"Protocol":                          {`ssm:/slipway/control-plane`},
	"Admission policy":                  {`s3:slipway/policy.json`},
	"Encrypted key for digests":         {`s3:slipway/keys/digest`},
	"Submission":                        {uploads + `submissions/.*`},
	"Report":                            {uploads + `reports/.*`},
	"Archive of a cloud assembly":       {uploads + `assemblies/.*.zip`, `s3:inbox/.*.zip`, `zip:slipway-index.json`},
	"Options of an archive in an inbox": {`zip:slipway.json`},
	"Order of the uploads to a key of an inbox": {`s3:slipway/inbox/[^/]*.json`},
	"Earlier uploads to that key":               {`s3:slipway/inbox/[^/]*.json "uploads"`},
	"Notice of an upload to an inbox":           {`s3:slipway/inbox/notices/.*.json`},
	"Queue of a control plane":                  {`s3:slipway/queues/.*.json`},
	"Rate limits of an account's services":      {`s3:slipway/paces/.*.json`},
	"Image of an asset":                         {uploads + `images/[^/]*.json`},
	"Container images, in OCI's formats":        {uploads + `images/sha256/.*`, `zip:slipway-images/.*`, `file:project/.slipway/assets/_images/.*`},

	"Local database":             {`file:project/.slipway/slipway.db.*`},
	"Sandbox database":           {`file:project/.slipway/sandbox.db.*`},
	"Local keys":                 {`file:project/.slipway/vault.key`},
	"Saved plan":                 {`file:project/plan.json`},
	"Rehearsal":                  {`file:cache/slipway/rehearsals/.*`},
	"Interrupted upload":         {`file:cache/slipway/uploads/.*`},
	"Last account of `--direct`": {`file:cache/slipway/account`},
	"Configuration":              {`file:project/cdk.json "stateBucket"`, `file:project/lookup/cdk.json "build"`},
	"Results of context lookups": {`file:project/lookup/cdk.context.json`},

	"Encrypted `NoEcho` values of a resource, and those before each run in the journal": {
		sidecar + ` .~values"`, sidecar + ` :earlier:`, appWave + ` "stored"`, appWave + ` "sealed"`, appWave + ` "earlierSent"`,
		`app:passwords/slipway/runs/.*/plan.json "secrets"`,
	},
	"Checks at the write":                            {appWave + ` "guards":{"targets"`, appWave + ` "shownRebuilds"`, appRun + `plan.json "rebuiltIndexes"`},
	"An instance that was stopped before its update": {`app:instance/.*/rollback-journal.json "stopped":true`},
	"Data that needs a KMS key":                      {`app:keys/slipway/key-users/.*.json`},
	"Record of what a stack runs":                    {`s3:slipway/deployed/.*.json`, `s3:slipway/prefixes/.*/deployed/.*.json`, `s3:slipway/deployed/.*.json "partly"`},
	"Source and footprint of a stack's run": {
		header + ` "provenance"`, header + ` "footprint"`, run + `request.json "provenance"`, run + `request.json "firstStack"`,
		run + `request.json "ofRollout"`, run + `plan.json "foundEtag"`,
	},
	"Secrets that a deploy removes from the state": {appRun + `plan.json "concealment"`},
	"Masked drift": {appRun + `task.json "masked":true`, appRun + `request.json "showValues"`, appRun + `task.json "sealedReport"`},
	"Moves, changed outputs and overwritten values of a run, and the findings of `--on-drift`": {
		event + ` "move":{`, event + ` "overwritten":[`, event + ` "reverted":[`, event + ` "outputs":[`, event + ` "RESOURCE_MOVED"`,
		event + ` "RESOURCE_DRIFTED"`, event + ` "DRIFT_CHECKED"`, run + `plan.json "outputs":[`,
	},
	"Progress of a state command, and the order of migrations":              {event + ` "TASK_PROGRESS"`},
	"Save during a wave, and a wave of more than 40 items, with `--direct`": {run + `decisions/.* "savesOver"`, run + `decisions/.* "width"`},
	"States of several stacks":                                              {uploads + `submissions/.* "input":{"stack`, uploads + `reports/.* "states":[`},
	"Moves that a revert's deploy applies":                                  {appRun + `request.json "prepared"`},
	"Handler that has received a secret":                                    {event + ` "secretHandler"`},
	"Links that another resource declares too, and the nested stacks that write a shared setting": {
		appRun + `plan.json "sharedLinks"`, appWave + ` "sharedLinks"`, appRun + `request.json "writers"`,
	},
	"Keys that retained data needs, and a destroy despite weak readers": {
		appRun + `request.json "keptKeys"`, appRun + `request.json "ignoreWeakReaders"`, appRun + `view.json "keyOf"`,
	},
	"Rule on an asset's symbolic links":       {appRun + `request.json "RejectExternalLinks":true`},
	"Routes that an API's deployments serve":  {`app:routes/.*/sidecar.json "apiSnapshots"`, appRun + `request.json "apis"`, appRun + `plan.json "apis"`},
	"Digest of a function's code":             {`app:function/.*/state.json "slipwayCode"`},
	"Removed settings that keep their values": {appRun + `view.json "kept":true`},
	"Losses, and the consent to them": {
		run + `view.json "losses":[{`, uploads + `submissions/.* "consented"`, run + `request.json "consented"`, run + `request.json "accepted":[`,
	},
	"Consented deletes that are postponed or have failed": {`app:postponed/.*/sidecar.json "consentedDeletes"`, run + `plan.json "consentedDeletes"`},
	"Consent in a rollout":                                {rollout + `journal/.* "marksLosses"`, rollout + `journal/.* "reviewed":{`},
	"Allowed changes": {
		run + `request.json "allowChange"`, `file:project/apps/snapshotless.json "allowChange"`, audit + ` "allowChange"`,
		`zip:slipway.synth.json "allowChange"`, rollout + `order.json "allowChange"`,
	},
	"Changes that are not in force":         {`app:ineffective/operation/.* "notInForce"`, `s3:cdkd/unresolved/.*/state.json "slipwayOutdated"`},
	"Resources that no run has seen stable": {`app:postponed/.*/sidecar.json "unstable"`, appRun + `plan.json "stable"`},
	"Failing services, and postponed access": {
		appRun + `plan.json "failing":true`, run + `plan.json "possible"`, appRun + `plan.json "access":true`, `app:failing/header/.* "unstableTarget"`,
	},
	"A cleanup that has deleted data": {header + ` "deletedData"`, `app:cancelled-cleanup/header/.* "deletedData"`},
	"Open request to Cloud Control":   {`dynamodb:ops#.*/op#Slow "request":"`},
	"Subjects and messages": {
		audit + ` "subject"`, audit + ` "message"`, uploads + `submissions/.* "subject":"Open`, uploads + `submissions/.* "message"`,
		rollout + `order.json "message"`, `zip:slipway.synth.json "subject"`, `zip:slipway.json "message"`,
	},
	"Refused rollouts":                                   {audit + ` "command":"rollout"`, audit + ` "rollout-retry"`, audit + ` "rollout-revert"`},
	"Names of security groups in each plan":              {run + `view.json "securityGroups":{"sg-`},
	"End of a rollout that has succeeded, for the board": {`dynamodb:run#rollout-.*succeeded`},
	"Flow of an archive in an inbox, which an earlier control plane refuses": {
		`zip:slipway.json "flow"`, `zip:slipway.json "environments"`, audit + ` "flow":"`, audit + ` "startedRollout"`,
	},
	"Upload from which a rollout deploys": {rollout + `order.json "inbox":{`},
	"The checksum of a saved plan":        {`file:project/plan.json "digest"`},
}

// versionSamples has further patterns for one version of a format that has no version field.
var versionSamples = map[[2]string][]string{
	{"Interrupted upload", "2"}: {`file:cache/slipway/uploads/.* "bucket"`, `file:cache/slipway/uploads/.* "crc32"`},
	{"File of moves", "2"}:      {`file:project/apps/.*/slipway.moves.json "version":2`},
}

// releaseSamples has further patterns for a format in the data of one release, because later releases have replaced those fields.
var releaseSamples = map[[2]string][]string{
	{"Moves of a deployment", "0.6.0"}: {run + `request.json "moves":{"links"`},

	// Since 0.10.0, a description does not switch to another store.
	{"Properties of a plan's risks, and its SSM values", "0.9.0"}:  {riskyPlan + ` "property":"Description"`},
	{"Properties of a plan's risks, and its SSM values", "0.10.0"}: {riskyPlan + ` "property":"Tags"`},
	{"Properties of a plan's risks, and its SSM values", "0.11.0"}: {riskyPlan + ` "property":"Tags"`},

	// Since 0.11.0, no rollback has an unfinished target, a release is an operation, and a wave lacks "used".
	{"Stopping runs", "0.9.0"}:                           {localRun + `waves/\d+.json "staysUnfinished"`},
	{"Stopping runs", "0.10.0"}:                          {localRun + `waves/\d+.json "staysUnfinished"`},
	{"Retained resources that a run releases", "0.10.0"}: {run + `plan.json "releases"`, run + `plan.json "heldReleases"`},
	{"Merged reverts", "0.10.0"}:                         {run + `waves/\d+.json "used"`},
}

const (
	audit   = `s3:slipway/audit/.*.json`
	journal = `s3:cdkd/.*/rollback-journal.json`
	run     = `s3:slipway/runs/[^/]*/`
	rollout = `s3:slipway/rollouts/\d+/`
	kept    = `s3:slipway/rollouts/kept/\d+/`
	history = `s3:slipway/rollouts/versions/.*/versions.json`
	sidecar = `s3:slipway/stacks/.*/sidecar.json`
	uploads = `s3:uploads/[^/]*/`

	header    = `dynamodb:run#.*/header`
	operation = `dynamodb:ops#.*`
	localRun  = `sqlite:slipway/runs/[^/]*/`
	event     = `dynamodb:run#.*/event#.*`
	appRun    = `app:[^/]*/slipway/runs/[^/]*/`
	appWave   = appRun + `waves/\d+.json`
	riskyPlan = `file:project/apps/risky.json`
)

// notFormats matches the names of stored items that are not one of Slipway's formats. They need no row in the tables of
// docs/maintainers/compatibility.md.
var notFormats = regexp.MustCompile(`^(` + strings.Join([]string{
	// The app and its assets.
	`file:project/(cdk.out|lookup|apps)/.*`, `file:project/(flow.yaml|cancelled.yaml|trial.yaml|trial.json|environments.json)`, `ssm:/aws/service/.*`,
	`zip:(manifest.json|flow.yaml|environments.json|.*\.(template|assets).json|asset\..*)`,
	`s3:(page.html|moved.html|stored.html|kept.html|retained.html|fetched.json)`, `file:project/.slipway/assets/assets/.*`,
	// The databases of the standalone apps are searched for examples, and their other items need no row.
	`app:.*`,
	// Human-readable logs, and empty lock files.
	`file:(project/.slipway|cache/slipway)/(logs/.*|processes/.*|folder.lock|.gitignore)`,
	// A script that each program writes for itself, under the hash of its content.
	`file:cache/slipway/validator-[0-9a-f]+.cjs`,
	// These files belong to the test setup, such as the saved contents of the fake AWS.
	`file:(written|aws.json|sandbox/.*|registry/.*)`,
}, "|") + `)$`)

func TestEveryStoredFormatHasDataFromEachRelease(t *testing.T) {
	versions, err := releases.Versions("testdata")
	check(t, err)
	page, err := os.ReadFile("../../../docs/maintainers/compatibility.md")
	check(t, err)
	rows := parseRows(t, string(page))
	for name := range samples {
		if !slices.ContainsFunc(rows, func(r row) bool { return r.format == name }) {
			t.Errorf("docs/maintainers/compatibility.md has no row %q; a released format stays in its table", name)
		}
	}
	for _, r := range rows {
		for _, v := range r.versions {
			// The test data of release 0.1.0 is in pkg/mode/local, and does not cover every format.
			if !slices.Contains(versions, v.since) && !slices.Contains([]string{"0.1.0", "cdkd", "unreleased"}, v.since) {
				t.Errorf("the row %q names the release %s, which has no data: see docs/maintainers/compatibility.md#test-data", r.format, v.since)
			}
		}
	}
	for _, release := range versions {
		t.Run(release, func(t *testing.T) {
			entries := readEntries(t, release)
			described := map[string]bool{}
			for _, r := range rows {
				if number, written := r.versionIn(release); written {
					for _, e := range findSamples(t, r, release, number, entries) {
						described[e.name] = true
					}
				}
			}
			for _, e := range entries {
				if !described[e.name] && !notFormats.MatchString(e.name) {
					t.Errorf("no row of docs/maintainers/compatibility.md describes %s", e.name)
				}
			}
		})
	}
}

// findSamples returns the stored entries that are examples of the format in r. It checks that each of the format's patterns matches an
// entry, and that at least one entry has the given format version.
func findSamples(t *testing.T, r row, release, version string, entries []entry) (found []entry) {
	if _, listed := samples[r.format]; !listed {
		t.Errorf("the row %q has no patterns in the variable samples; if no release writes it yet, mark it as (unreleased)", r.format)
		return nil
	}
	for _, pattern := range slices.Concat(samples[r.format], versionSamples[[2]string{r.format, version}], releaseSamples[[2]string{r.format, release}]) {
		name, text, _ := strings.Cut(pattern, " ")
		matches, before := regexp.MustCompile("^"+name+"$"), len(found)
		for _, e := range entries {
			if matches.MatchString(e.name) && strings.Contains(e.content, text) {
				found = append(found, e)
			}
		}
		if len(found) == before {
			t.Errorf("the format %q has no data that matches %s", r.format, pattern)
		}
	}
	stated := regexp.MustCompile(`"` + r.field + `":` + version + `\b`)
	if r.field != "none" && !slices.ContainsFunc(found, func(e entry) bool { return stated.MatchString(e.content) }) {
		t.Errorf("the format %q has no data whose field %s is %s", r.format, r.field, version)
	}
	return found
}

// row describes one stored format, as listed in a table in docs/maintainers/compatibility.md.
type row struct {
	format, field string
	// versions lists the format's versions, oldest first.
	versions []formatVersion
}

// formatVersion is one version of a stored format. The field since is the Slipway release that introduced it. It can also be "unreleased",
// or "cdkd" for a version that comes from that tool.
type formatVersion struct{ number, since string }

// versionIn returns the format version that the given release writes. The result written is false if the release does not write this
// format.
func (r row) versionIn(release string) (number string, written bool) {
	for _, v := range r.versions {
		if since := releaseNumbers(v.since); since != nil && slices.Compare(since, releaseNumbers(release)) <= 0 {
			number, written = v.number, true
		}
	}
	return number, written
}

// releaseNumbers splits a version such as "0.3.0" into its numbers. It returns nil if the name is not a version.
func releaseNumbers(name string) (numbers []int) {
	for part := range strings.SplitSeq(name, ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			return nil
		}
		numbers = append(numbers, n)
	}
	return numbers
}

func parseRows(t *testing.T, page string) (rows []row) {
	_, section, _ := strings.Cut(page, "\n## Stored formats\n")
	section, _, _ = strings.Cut(section, "\n## ")
	versionCell := regexp.MustCompile(`^(\d+) \((\S+)\)$`)
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "|") || strings.HasPrefix(line, "|-") || strings.HasPrefix(line, "| Format |") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "| \r\n"), " | ")
		if len(cells) != 4 {
			t.Fatalf("this row does not have four cells: %s", line)
		}
		r := row{format: cells[0], field: strings.Trim(cells[2], "`")}
		for text := range strings.SplitSeq(cells[3], ", ") {
			m := versionCell.FindStringSubmatch(text)
			if m == nil {
				t.Fatalf(`the row %q has the version %q; write "1 (0.2.0)" or "1 (unreleased)"`, r.format, text)
			}
			r.versions = append(r.versions, formatVersion{number: m[1], since: m[2]})
		}
		rows = append(rows, r)
	}
	return rows
}

// entry is a file, object, parameter or database item that a release has stored.
type entry struct {
	// name says where the entry is stored. It has one of these forms:
	//   - "file:PATH" for a file in a test data archive
	//   - "s3:KEY" for an S3 object
	//   - "zip:PATH" for a file inside an S3 object
	//   - "metadata:KEY/NAME" for an entry in the user-defined metadata of an S3 object
	//   - "ssm:NAME" for an SSM parameter
	//   - "secret:NAME/ID" for a version of a secret whose ID begins with "slipway-"
	//   - "dynamodb:KEYS" for an item, with its partition key and its sort key
	//   - "sqlite:KEY" for a key that exists only in the local database
	//   - "sqlite:forecast/KEY" for the forecast in a request of the local database, if it has a field which only --local writes
	//   - "sqlite:header/RUN" and "sqlite:operation/RUN" for an entry of the local run log that has a field which only --local writes
	//   - "app:NAME/KEY", "app:NAME/header/RUN" and "app:NAME/operation/RUN" for the local database of a standalone app
	name string
	// content is the entry's data with all white space removed. For a SQLite database it is only the user_version, written as a JSON field.
	content string
}

// readEntries lists everything that a release has stored with --local, with --direct and through a control plane.
func readEntries(t *testing.T, release string) (entries []entry) {
	add := func(name string, body []byte) {
		if bytes.HasPrefix(body, []byte("SQLite format 3\x00")) { // https://www.sqlite.org/fileformat.html#the_database_header
			body = fmt.Appendf(nil, `"user_version":%d`, binary.BigEndian.Uint32(body[60:]))
		}
		entries = append(entries, entry{name, string(bytes.Join(bytes.Fields(body), nil))})
	}
	addFiles := func(prefix string, files fs.FS) {
		check(t, fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			body, err := fs.ReadFile(files, path)
			add(prefix+path, body)
			return err
		}))
	}
	for _, mode := range []releases.Mode{releases.Local, releases.Direct, releases.ControlPlane} {
		dir := t.TempDir()
		_, err := releases.Unpack("testdata", release, mode, dir)
		check(t, err)
		addFiles("file:", os.DirFS(dir))
		if mode == releases.Local {
			readSandboxObjects(t, filepath.Join(dir, "project/.slipway/slipway.db"), add)
			readStandaloneApps(t, filepath.Join(dir, "project/apps"), add)
			continue
		}
		cloud, err := fakeaws.Load(filepath.Join(dir, "aws.json"))
		check(t, err)
		cloud.With(func(c *fakeaws.Contents) {
			for _, bucket := range c.Buckets {
				for key, object := range bucket {
					body := object.Body()
					add("s3:"+key, body)
					for name, value := range object.Metadata {
						add("metadata:"+key+"/"+name, []byte(value))
					}
					if strings.HasSuffix(key, ".zip") {
						archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
						check(t, err)
						addFiles("zip:", archive)
					}
				}
			}
			for name, parameter := range c.Parameters {
				add("ssm:"+name, []byte(parameter.Value))
			}
			for name, secret := range c.Secrets {
				for id := range secret.Versions {
					if strings.HasPrefix(id, "slipway-") {
						add("secret:"+name+"/"+id, nil)
					}
				}
			}
			for _, item := range c.Items {
				add(fmt.Sprintf("dynamodb:%s/%s", item["pk"], item["sk"]), []byte(item["body"].String()))
			}
		})
	}
	return entries
}

// readStandaloneApps reads the objects and the run logs of the apps that have a local database of their own.
func readStandaloneApps(t *testing.T, apps string, add func(name string, body []byte)) {
	files, err := fs.Glob(os.DirFS(apps), "*/.slipway/slipway.db")
	check(t, err)
	for _, file := range files {
		app, _, _ := strings.Cut(file, "/")
		readRows(t, filepath.Join(apps, file), "app:"+app+"/", add, `SELECT key, body FROM objects
			UNION ALL SELECT 'header/' || run_id, body FROM runs
			UNION ALL SELECT 'operation/' || run_id, body FROM ops`)
	}
}

// readSandboxObjects reads the objects that only --local stores.
func readSandboxObjects(t *testing.T, file string, add func(name string, body []byte)) {
	readRows(t, file, "sqlite:", add, `SELECT key, body FROM objects
		WHERE CAST(key AS TEXT) LIKE 'slipway/sandbox/%' OR CAST(key AS TEXT) LIKE 'cdkd/own-stack/%/state.json'
			OR CAST(key AS TEXT) LIKE 'slipway/runs/%/request.json' AND CAST(body AS TEXT) LIKE '%"newerCdk"%'
			OR CAST(key AS TEXT) LIKE 'slipway/runs/%/request.json' AND CAST(body AS TEXT) LIKE '%"revisions"%'
			OR CAST(key AS TEXT) LIKE 'slipway/rollouts/versions/%' AND CAST(body AS TEXT) LIKE '%"displaced"%'
			OR CAST(key AS TEXT) LIKE 'cdkd/unfinished/%/state.json'
			OR CAST(key AS TEXT) LIKE 'slipway/runs/%/view.json' AND CAST(body AS TEXT) LIKE '%"ssmValues"%'
			OR CAST(key AS TEXT) LIKE 'slipway/runs/%/cancel.json' AND CAST(body AS TEXT) LIKE '%"implied"%'
			OR CAST(key AS TEXT) LIKE 'slipway/runs/%/waves/%' AND
				(CAST(body AS TEXT) LIKE '%"takesOver"%' OR CAST(body AS TEXT) LIKE '%"staysUnfinished"%'
					OR CAST(body AS TEXT) LIKE '%"unsettled"%' OR CAST(body AS TEXT) LIKE '%"waitedEarlier"%')
			OR CAST(key AS TEXT) LIKE 'slipway/stacks/busy/%/sidecar.json'
		UNION ALL SELECT 'forecast/' || CAST(key AS TEXT), forecast
			FROM (SELECT key, CAST(body AS TEXT) ->> 'forecast' AS forecast FROM objects WHERE CAST(key AS TEXT) LIKE 'slipway/runs/%/request.json')
			WHERE forecast LIKE '%"noRollback"%' OR forecast LIKE '%"redeployed"%'
		UNION ALL SELECT 'header/' || run_id, body FROM runs WHERE CAST(body AS TEXT) LIKE '%"unstable"%'
		UNION ALL SELECT 'operation/' || run_id, body FROM ops
			WHERE CAST(body AS TEXT) LIKE '%"unstable"%' OR CAST(body AS TEXT) LIKE '%"unsent":"UPDATE"%'
				OR CAST(body AS TEXT) LIKE '%"WaitedEarlier"%'`)
}

// readRows adds the keys and bodies that a query of a local database returns. It uses plain SQL, because opening the store would migrate it.
func readRows(t *testing.T, file, prefix string, add func(name string, body []byte), query string) {
	db, err := sql.Open("sqlite", file)
	check(t, err)
	defer func() { check(t, db.Close()) }()

	rows, err := db.QueryContext(t.Context(), query)
	check(t, err)
	for rows.Next() {
		var key, body []byte
		check(t, rows.Scan(&key, &body))
		add(prefix+string(key), body)
	}
	check(t, rows.Err())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
