//go:build emulators

package interop

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	tabletypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

const deployInOwnStacks = "deploy App --yes --force-stateful-recreation --cloudformation AWS::SQS::Queue,AWS::DynamoDB::Table"

// subject is a resource type under test. Slipway provisions it through the CloudFormation fallback, which gives each resource a
// CloudFormation stack of its own.
type subject struct {
	typeName string
	// properties returns the properties of one version of the resource. Changing the size causes an update, and changing the shape causes a
	// replacement.
	properties func(size int, shape string) object
	// live returns the size of each resource in the account, by physical ID.
	live func(w *world) map[string]int
	// resize changes the size of a resource, as another tool would.
	resize func(w *world, physicalID string, size int)
}

var subjects = map[string]subject{
	"queue": {
		typeName:   "AWS::SQS::Queue",
		properties: func(size int, shape string) object { return object{"DelaySeconds": size, "QueueName": shape} },
		live: func(w *world) map[string]int {
			client, sizes := sqs.NewFromConfig(w.cfg), map[string]int{}
			for _, url := range must(client.ListQueues(w.Context(), &sqs.ListQueuesInput{})).QueueUrls {
				out := must(client.GetQueueAttributes(w.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &url, AttributeNames: []types.QueueAttributeName{"All"}}))
				sizes[physical.Last(url)] = must(strconv.Atoi(out.Attributes["DelaySeconds"]))
			}
			return sizes
		},
		resize: func(w *world, url string, size int) {
			in := &sqs.SetQueueAttributesInput{QueueUrl: &url, Attributes: map[string]string{"DelaySeconds": strconv.Itoa(size)}}
			must(sqs.NewFromConfig(w.cfg).SetQueueAttributes(w.Context(), in))
		},
	},
	"table": {
		typeName: "AWS::DynamoDB::Table",
		properties: func(size int, shape string) object {
			return object{
				"ProvisionedThroughput": object{"ReadCapacityUnits": size, "WriteCapacityUnits": 1},
				"KeySchema":             []any{object{"AttributeName": shape, "KeyType": "HASH"}},
				"AttributeDefinitions":  []any{object{"AttributeName": shape, "AttributeType": "S"}},
			}
		},
		live: func(w *world) map[string]int {
			client, sizes := dynamodb.NewFromConfig(w.cfg), map[string]int{}
			for _, name := range must(client.ListTables(w.Context(), &dynamodb.ListTablesInput{})).TableNames {
				table := must(client.DescribeTable(w.Context(), &dynamodb.DescribeTableInput{TableName: &name})).Table
				sizes[name] = int(*table.ProvisionedThroughput.ReadCapacityUnits)
			}
			return sizes
		},
		resize: func(w *world, name string, size int) {
			capacity := &tabletypes.ProvisionedThroughput{ReadCapacityUnits: aws.Int64(int64(size)), WriteCapacityUnits: aws.Int64(1)}
			must(dynamodb.NewFromConfig(w.cfg).UpdateTable(w.Context(), &dynamodb.UpdateTableInput{TableName: &name, ProvisionedThroughput: capacity}))
		},
	},
}

// write writes an app with one version of the resource under test. If "fails" is true, another resource fails after this resource has been
// deployed.
func (s subject) write(w *world, size int, shape, policy string, fails bool) {
	resources := object{"Subject": object{"Type": s.typeName, "Properties": s.properties(size, shape), "DeletionPolicy": policy}}
	if fails {
		resources["Taken"] = object{"Type": "AWS::SSM::Parameter", "DependsOn": "Subject", "Properties": object{"Name": "/plain", "Type": "String", "Value": "x"}}
	}
	template := object{"Resources": resources, "Outputs": object{"Arn": object{"Value": object{"Fn::GetAtt": []any{"Subject", "Arn"}}}}}
	stack := testfiles.Stack{ID: "App", Account: w.account, Region: region}
	w.ok(os.MkdirAll(w.file(""), 0o700))
	w.ok(os.WriteFile(w.file("App.json"), must(json.Marshal(template)), 0o600))
	w.ok(os.WriteFile(w.file("manifest.json"), []byte(testfiles.Manifest(stack)), 0o600))
}

func (w *world) stackIDs() (ids []string) {
	for _, s := range must(w.cfn.API.DescribeStacks(w.Context(), &cloudformation.DescribeStacksInput{})).Stacks {
		if w.await(*s.StackId) != nil {
			ids = append(ids, *s.StackId)
		}
	}
	return ids
}

// check verifies that the account has exactly one resource of the type, and that it has the given size. There must also be exactly one
// CloudFormation stack, and Slipway's state must refer to it. It returns the resource's name.
func (s subject) check(w *world, size int) string {
	w.Helper()
	entry := w.loadState("App").Resources["Subject"]
	name, mark := physical.Last(entry.PhysicalID), ownstack.Of(entry)
	if live := s.live(w); len(live) != 1 || live[name] != size {
		w.Fatalf("expected only %s with the size %d, got %v", name, size, live)
	}
	if ids := w.stackIDs(); mark == nil || mark.Stale(entry) || !slices.Equal(ids, []string{mark.StackID}) {
		w.Fatalf("expected only the stack of the mark %+v, got %v", mark, ids)
	}
	if body := must(w.cfn.Template(w.Context(), mark.StackID)); strings.Count(string(body), `"Retain"`) != 2 {
		w.Fatalf("expected both policies to be Retain, got %s", body)
	}
	return name
}

func (s subject) checkKept(w *world, size int, name string) {
	w.Helper()
	if got := s.check(w, size); got != name {
		w.Fatalf("expected the resource %s, got %s", name, got)
	}
}

func (s subject) checkCounts(w *world, resources, stacks int) {
	w.Helper()
	if live, ids := s.live(w), w.stackIDs(); len(live) != resources || len(ids) != stacks {
		w.Fatalf("expected %d resources and %d stacks, got %v and %v", resources, stacks, live, ids)
	}
}

// killedAtEachWrite runs a command, and kills it after a request that changes a CloudFormation stack. It repeats this until the command
// completes. It never kills at the same API action twice in a row, so that the next attempt can get past that action.
func (w *world) killedAtEachWrite(line string) {
	w.Helper()
	last := ""
	kill := func(request string) bool {
		if request == last || !slices.Contains([]string{"CreateChangeSet", "ExecuteChangeSet", "DeleteStack"}, request) {
			return false
		}
		last = request
		return true
	}
	for kills := 0; w.interrupted(line, kill); kills++ {
		if kills == 30 {
			w.Fatalf("expected %s to end, but it still writes after %d kills", line, kills)
		}
	}
}

func TestAResourceLivesInItsOwnStack(t *testing.T) {
	for name, s := range subjects {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/killed=", killed), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				do := func(line string) { w.mustRun(line) }
				if killed {
					do = w.killedAtEachWrite
				}
				s.write(w, 1, "a", "Delete", false)
				do(deployInOwnStacks)
				first := s.check(w, 1)

				s.write(w, 2, "a", "Delete", false)
				// Slipway keeps managing the resource through CloudFormation, even without the --cloudformation flag.
				do("deploy App --yes")
				s.checkKept(w, 2, first)
				w.mustRun("diff App --fail", "drift App")
				w.wantFailure(export, "it is in the CloudFormation stack")

				for _, shape := range []string{"a", "b"} {
					s.write(w, 3, shape, "Delete", true)
					if killed {
						w.wantFailure(deployInOwnStacks+" --disable-validation --no-rollback", "Taken")
						do("rollback App --yes")
					} else {
						w.wantFailure(deployInOwnStacks+" --disable-validation", "Taken")
					}
					s.checkKept(w, 2, first)
				}

				s.write(w, 2, "c", "Delete", false)
				do(deployInOwnStacks)
				if s.check(w, 2) == first {
					t.Fatalf("expected a replacement, got %s again", first)
				}
				do("destroy App --yes")
				s.checkCounts(w, 0, 0)

				// Create the resource through the service's own API. A later delete or update with --cloudformation must first import the resource
				// into a CloudFormation stack.
				s.write(w, 1, "d", "Delete", false)
				w.mustRun("deploy App --yes")
				do("destroy App --yes --cloudformation " + s.typeName)
				s.checkCounts(w, 0, 0)
				s.write(w, 1, "e", "Retain", false)
				w.mustRun("deploy App --yes")
				existing := physical.Last(w.loadState("App").Resources["Subject"].PhysicalID)
				s.write(w, 2, "e", "Retain", false)
				do(deployInOwnStacks)
				s.checkKept(w, 2, existing)

				// If another tool changes the resource and its state entry, the next deploy replaces the resource's CloudFormation stack.
				stale := w.stackIDs()
				rec, etag, err := w.states.Load(w.Context(), "App", region)
				w.ok(err)
				s.resize(w, rec.Resources["Subject"].PhysicalID, 4)
				rec.Resources["Subject"].Properties = s.properties(4, "e")
				must(w.states.Save(w.Context(), rec, etag))
				do("deploy App --yes")
				s.checkKept(w, 2, existing)
				if slices.Equal(stale, w.stackIDs()) {
					t.Fatalf("expected a new stack, got %v again", stale)
				}

				w.mustRun("destroy App --yes")
				w.ok(w.cfn.Delete(w.Context(), w.stackIDs()[0]))
				s.checkCounts(w, 1, 0)
			})
		}
	}
}
