package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// This file has the three laws about data. The judge looks at the sandbox and at what a command has shown. It reads the state only to
// learn the resources' stacks and logical IDs, and uses nothing that Slipway knows about stateful resources, parts or readers.

// shopStores names the types of the shop's resources that hold data.
var shopStores = map[string]string{
	"AWS::DynamoDB::Table": "table", "AWS::RDS::DBInstance": "database", "AWS::S3::Bucket": "bucket", "AWS::SecretsManager::Secret": "secret",
	"AWS::SQS::Queue": "queue",
}

// shopTopic is the only other type whose resources are used by other stacks. Only the third law applies to it.
const shopTopic = "AWS::SNS::Topic"

// liveID identifies a resource in the sandbox.
type liveID struct{ typeName, identifier string }

// name returns the part of the identifier that every name, ARN, URL and endpoint of the resource contains.
func (id liveID) name() string { return id.identifier[strings.LastIndexAny(id.identifier, ":/")+1:] }

// dataStore is a store or a topic that exists or has existed.
type dataStore struct {
	liveID
	// item is what the judge has put into the store.
	item string
	// addresses has each place that the store has had in a state, and paths has its construct paths there.
	addresses []shopResource
	paths     []string
	// provisional is true if a failed deploy has created the store, and no deploy of its stack has succeeded since.
	provisional bool
}

// protected reports whether the first two laws apply.
func (s *dataStore) protected() bool { return s.typeName != shopTopic && !s.provisional }

// dataReader is an environment variable of a function, or the source of an event source mapping.
type dataReader struct{ function, variable string }

// dataUse says that a resource of a stack refers to a resource.
type dataUse struct {
	stack string
	used  liveID
}

type dataJudge struct {
	*dataLog
	plane *local.Plane
	items int
	// stores has the existing stores, and readers has the one that each reader uses.
	stores  map[liveID]*dataStore
	readers map[dataReader]*dataStore
	// owners has the address of each resource that is in a state, and paths has its construct path within its stack.
	owners map[liveID]shopResource
	paths  map[liveID]string
	// deleted has the stores that no longer exist, and dangling has the uses of them.
	deleted  map[liveID]*dataStore
	dangling map[dataUse]bool
}

func newDataJudge(log *dataLog, plane *local.Plane) *dataJudge {
	return &dataJudge{dataLog: log, plane: plane, deleted: map[liveID]*dataStore{}}
}

// check judges what has happened since its last call, and puts an item into each store that is new or empty.
func (j *dataJudge) check(command string, shown shownPlan, succeeded bool) {
	live, err := j.plane.Sandbox().List(j.Context(), sandbox.Filter{})
	j.must(err)
	before := *j
	j.readOwners()
	j.readStores(live, !succeeded)
	j.readReaders(live)
	j.readDangling(live)

	for _, store := range sortedStores(before.stores) {
		if j.stores[store.liveID] != store && store.protected() && !shown.announcesLoss(store) {
			j.violated(fmt.Sprintf("a %s has lost its contents in %s", shopStores[store.typeName], command), "%s", store.identifier)
		}
	}
	moved := map[*dataStore]bool{}
	for reader, was := range before.readers {
		is := j.readers[reader]
		if is != nil && is.liveID != was.liveID && was.protected() && !moved[was] && !shown.announcesMove(was, is) {
			moved[was] = true
			j.violated(fmt.Sprintf("a reader has moved to another %s in %s", shopStores[was.typeName], command),
				"%s of %s was %s, and is %s", reader.variable, reader.function, was.identifier, is.identifier)
		}
	}
	for use := range j.dangling {
		if !before.dangling[use] && !shown.announcesDangling(use.stack, j.deleted[use.used], before.stores[use.used] != nil) {
			j.violated("a stack uses a deleted resource after "+command, "%s uses %s", use.stack, use.used.identifier)
		}
	}

	if succeeded && (command == "deploy" || command == "rollout run") {
		for id, store := range j.stores {
			store.provisional = store.provisional && !shown.covers(j.owners[id].stack)
		}
	}
}

func sortedStores(stores map[liveID]*dataStore) []*dataStore {
	return slices.SortedFunc(maps.Values(stores), func(a, b *dataStore) int { return cmp.Compare(a.item, b.item) })
}

func (j *dataJudge) readOwners() {
	bucket := stackstate.New(j.plane.States(), nil)
	stacks, err := bucket.List(j.Context())
	j.must(err)
	j.owners = map[liveID]shopResource{}
	j.paths = map[liveID]string{}
	for _, at := range stacks {
		rec, err := bucket.Of(at).Look(j.Context())
		j.must(err)
		for id, r := range rec.Resources {
			j.owners[liveID{r.ResourceType, r.PhysicalID}] = shopResource{at.Name, id, r.ResourceType}
			_, j.paths[liveID{r.ResourceType, r.PhysicalID}], _ = strings.Cut(strings.TrimSuffix(r.ConstructPath(), "/Resource"), "/")
		}
	}
}

// readStores finds the stores. One that has lost its item counts as a new store from now on.
func (j *dataJudge) readStores(live []sandbox.Resource, failed bool) {
	before := j.stores
	maps.Copy(j.deleted, before)
	j.stores = map[liveID]*dataStore{}
	for _, r := range live {
		if shopStores[r.Type] == "" && r.Type != shopTopic {
			continue
		}
		id := liveID{r.Type, r.Identifier}
		in := sandbox.Caller{Account: r.Account, Region: r.Region}
		items, err := j.plane.Sandbox().Contents(j.Context(), in, r.Type, r.Identifier)
		j.must(err)
		store := before[id]
		if store == nil || !slices.Contains(items, store.item) {
			j.items++
			store = &dataStore{liveID: id, item: fmt.Sprintf("item-%04d", j.items), provisional: failed}
			j.must(j.plane.Sandbox().PutContents(j.Context(), in, r.Type, r.Identifier, store.item))
		}
		if at, owned := j.owners[id]; owned {
			store.addresses = slices.Compact(append(store.addresses, at))
			store.paths = slices.Compact(append(store.paths, j.paths[id]))
		}
		j.stores[id] = store
		delete(j.deleted, id)
	}
}

// readReaders finds the store that each reader uses. It leaves out the functions and mappings that are in no stack.
func (j *dataJudge) readReaders(live []sandbox.Resource) {
	j.readers = map[dataReader]*dataStore{}
	for _, r := range live {
		if _, owned := j.owners[liveID{r.Type, r.Identifier}]; !owned {
			continue
		}
		environment, _ := r.Properties["Environment"].(jsonObject)
		values, _ := environment["Variables"].(jsonObject)
		function := r.Identifier
		if r.Type == "AWS::Lambda::EventSourceMapping" {
			values = jsonObject{"the event source": r.Properties["EventSourceArn"]}
			function = fmt.Sprint(r.Properties["FunctionName"])
		}
		for variable, value := range values {
			for id, store := range j.stores {
				// While a function has two mappings, it counts as a reader of the older queue.
				reader := dataReader{function, variable}
				if other := j.readers[reader]; strings.Contains(fmt.Sprint(value), id.name()) && (other == nil || store.item < other.item) {
					j.readers[reader] = store
				}
			}
		}
	}
}

func (j *dataJudge) readDangling(live []sandbox.Resource) {
	j.dangling = map[dataUse]bool{}
	for _, r := range live {
		owner, owned := j.owners[liveID{r.Type, r.Identifier}]
		if !owned {
			continue
		}
		properties, err := json.Marshal(r.Properties)
		j.must(err)
		for id := range j.deleted {
			if strings.Contains(string(properties), id.name()) {
				j.dangling[dataUse{state.OutermostStack(owner.stack), id}] = true
			}
		}
	}
}

// announcesLoss reports whether the user was told that the store would lose its contents.
func (s shownPlan) announcesLoss(store *dataStore) bool {
	if s.hasLevel {
		return s.stopped && s.names(s.risks, store)
	}
	return slices.ContainsFunc(s.changesOf(store), func(c diff.Change) bool {
		return !c.Retain && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace)
	})
}

// announcesMove reports whether the user was told that a reader would leave one store for another. Either may be named.
func (s shownPlan) announcesMove(from, to *dataStore) bool {
	if s.hasLevel {
		return s.stopped && (s.names(s.risks, from) || s.names(s.risks, to))
	}
	return s.names(s.text, from) || s.names(s.text, to)
}

// announcesDangling reports whether the user was told of a stack that uses a deleted store. If this command has deleted the store from
// another stack, the heading of the stack's own changes is not enough, because those changes may be meant to end the use. The plan
// for the stack's destroy is enough.
func (s shownPlan) announcesDangling(stack string, store *dataStore, justDeleted bool) bool {
	own := slices.ContainsFunc(store.addresses, func(at shopResource) bool { return state.OutermostStack(at.stack) == stack })
	destroyed := slices.ContainsFunc(s.plans, func(v plan.StackView) bool { return v.Stack == stack && (v.Command == "destroy" || v.Pruned) })
	if destroyed || ((own || !justDeleted) && s.covers(stack)) {
		return true
	}
	if s.names(s.risksBelow(stack), store) {
		return true
	}
	for line := range strings.Lines(s.text) {
		heading := strings.HasPrefix(line, "Stack "+stack+" ") || strings.HasPrefix(line, "Including ") || line == "Changes of the level stateful\n"
		if !heading && slices.ContainsFunc(wordsOf(line), func(word string) bool { return strings.FieldsFunc(word, isAddressSeparator)[0] == stack }) {
			return true
		}
	}
	return false
}

// risksBelow returns the sentences with which the printed plan marks risks below the heading of a stack, or of one that is nested in it.
func (s shownPlan) risksBelow(stack string) string {
	var risks strings.Builder
	below := false
	for line := range strings.Lines(s.text) {
		if !strings.HasPrefix(line, " ") {
			below = strings.HasPrefix(line, "Stack "+stack+" ")
		} else if below && strings.HasPrefix(strings.TrimSpace(line), "! It ") {
			risks.WriteString(line)
		}
	}
	return risks.String()
}

// covers reports whether the plan is about the stack.
func (s shownPlan) covers(stack string) bool {
	return slices.ContainsFunc(s.plans, func(v plan.StackView) bool { return v.Stack == stack })
}

func (s shownPlan) changesOf(store *dataStore) (changes []diff.Change) {
	for _, v := range s.plans {
		for _, c := range v.Changes {
			here := c.Leftover == "" && slices.Contains(store.addresses, shopResource{v.Stack, c.LogicalID, c.Type})
			if here || (c.Leftover == store.identifier && c.Type == store.typeName) {
				changes = append(changes, c)
			}
		}
	}
	return changes
}

// names reports whether a text has the store's physical name or host name, or a logical ID or construct path of it.
func (s shownPlan) names(text string, store *dataStore) bool {
	names := append([]string{store.name()}, store.paths...)
	for _, at := range store.addresses {
		names = append(names, at.id)
	}
	for _, c := range s.changesOf(store) {
		names = append(names, c.LogicalID, c.Label(c.LogicalID))
	}
	return slices.ContainsFunc(wordsOf(text), func(word string) bool {
		return strings.HasPrefix(word, store.name()+".") || slices.ContainsFunc(names, func(name string) bool {
			prefix, ok := strings.CutSuffix(word, name)
			return ok && name != "" && (prefix == "" || isAddressSeparator(rune(prefix[len(prefix)-1])))
		})
	})
}

func isAddressSeparator(r rune) bool { return strings.ContainsRune("/.~:", r) }

// wordsOf splits a text into names and addresses, without the punctuation around them.
func wordsOf(text string) (words []string) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n,;()\"`", r) }) {
		if word = strings.TrimFunc(word, isAddressSeparator); word != "" {
			words = append(words, word)
		}
	}
	return words
}

func TestOnlyAPrintedRiskOfTheStoreAnnouncesADanglingUse(t *testing.T) {
	store := &dataStore{liveID: liveID{"AWS::DynamoDB::Table", "orders-1"}, paths: []string{"Orders"}}
	otherRisk := plan.StackView{Stack: "Web", Changes: []diff.Change{{LogicalID: "Cache", Action: diff.ActionDelete, Stateful: true}}}
	for text, want := range map[string]bool{
		"Stack Web (eu-west-1)\n  ! It switches to the new, empty resource Data/Orders.\n": true,
		"Stack Api (eu-west-1)\n  ! It switches to the new, empty resource Data/Orders.\n": false,
		"Stack Web (eu-west-1)\n  ! It is deleted with its data.\n":                        false,
	} {
		shown := shownPlan{text: text + "Data at risk: Data/Orders.\n", plans: []plan.StackView{otherRisk}}
		if got := shown.announcesDangling("Web", store, true); got != want {
			t.Errorf("got %t for this plan:\n%s", got, text)
		}
	}
}
