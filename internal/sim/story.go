package sim

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// story is an incident of three commands without injected faults. One service uses one configuration, and nothing depends on that service.
// The stories are enumerated, because a random incident rarely has all that a bug of the failure path needs.
type story struct {
	place  servicePlace
	config configChange
	// revertsHang is true if the earlier versions don't become stable either when a rollback sends them.
	revertsHang bool
	moves       [3]storyMove
}

// servicePlace says where the service is. The configuration is always in the first stack.
type servicePlace string

const (
	inSameStack      servicePlace = "the same stack"
	inNestedStack    servicePlace = "a nested stack"
	inImportingStack servicePlace = "an importing stack"
)

// configChange says how a new version changes the configuration.
type configChange string

const (
	replacedConfig configChange = "replaced"
	renamedConfig  configChange = "renamed"
	retainedConfig configChange = "replaced and retained"
)

// storyMove is one command of a story. A command that hangs is cancelled.
type storyMove string

const (
	// cancelledCrash deploys an image that crashes, with a full wait.
	cancelledCrash storyMove = "cancelled crash"
	// crashWithNewConfig has the default waits, so it may succeed.
	crashWithNewConfig storyMove = "crash with a new configuration"
	// failingFix has a healthy service with a new configuration, and another resource that fails.
	failingFix     storyMove = "failing fix"
	previousCommit storyMove = "previous commit"
	manualRollback storyMove = "rollback"
	sameAgain      storyMove = "retry"
)

var (
	servicePlaces = [...]servicePlace{inSameStack, inNestedStack, inImportingStack}
	configChanges = [...]configChange{replacedConfig, renamedConfig, retainedConfig}
	firstMoves    = [...]storyMove{cancelledCrash, crashWithNewConfig, failingFix}
	laterMoves    = [...]storyMove{cancelledCrash, crashWithNewConfig, failingFix, previousCommit, manualRollback, sameAgain}
)

const (
	// stories is the number of stories. The seeds from 1 to stories play each once.
	stories = len(servicePlaces) * len(configChanges) * 2 * len(firstMoves) * len(laterMoves) * len(laterMoves)
	// storyStride is prime to stories. It mixes them, so that a few consecutive seeds are a sample.
	storyStride = 757
)

// definitionKind is replaced by each version. No deploy waits in order to delete one.
var definitionKind = kind{name: "AWS::ECS::TaskDefinition", text: "Tags", createOnly: "Family", route: provider.RouteSDK, attribute: "TaskDefinitionArn"}

// storyOf returns the story of a seed. It draws nothing, so a seed keeps its story when the engine changes.
func storyOf(seed uint64) (s story) {
	n := int(seed % uint64(stories) * storyStride % uint64(stories))
	digit := func(base int) int {
		d := n % base
		n /= base
		return d
	}

	s.moves[2] = laterMoves[digit(len(laterMoves))]
	s.moves[1] = laterMoves[digit(len(laterMoves))]
	s.moves[0] = firstMoves[digit(len(firstMoves))]
	s.revertsHang = digit(2) == 1
	s.config = configChanges[digit(len(configChanges))]
	s.place = servicePlaces[digit(len(servicePlaces))]
	return s
}

func (s story) String() string {
	text := fmt.Sprintf("the service is in %s, its configuration is %s, and the commands are %q", s.place, s.config, s.moves)
	if s.revertsHang {
		return text + "; reverts hang"
	}
	return text
}

// storyApp has the resources that the commands of a story change.
type storyApp struct{ config, definition, service *resource }

// withStory prepares the story of the seed, and returns the function that plays it.
func withStory(w *world) func() {
	withIncident(w)
	w.stopFaults()
	in := w.incident
	in.story = new(storyOf(w.seed))
	in.tiers = nil

	app := storyApp{
		config:     &resource{id: configID, typ: "AWS::EC2::DHCPOptions"},
		definition: &resource{id: "Definition", typ: definitionKind.name},
		// The references alternate between Ref and Fn::GetAtt, so a third one is a Ref.
		service: &resource{id: "Workload", typ: serviceType, refs: []string{"Definition", "Definition"}},
	}
	if in.story.config == retainedConfig {
		app.config = &resource{id: configID, typ: "AWS::SQS::Queue", policy: "Retain", replacePolicy: "Retain"}
	}

	w.stacks = app.stacks(in.story.place)
	return func() { in.playStory(app) }
}

// stacks divides the app among stacks, and lets the service refer to the configuration.
func (app storyApp) stacks(place servicePlace) []*stack {
	newStack := func(name string, resources ...*resource) *stack {
		return &stack{name: name, env: home, everRetained: map[string]bool{}, resources: resources}
	}
	root := newStack("S1", app.config)
	exported := &resource{id: "Other", typ: "AWS::SSM::Parameter"} // The first resource of a stack is its output.

	switch place {
	case inNestedStack:
		app.service.usesParameter = true
		root.child = newStack(state.NestedStackName(root.name, "Kid"), exported, app.definition, app.service)
		root.child.outer = root
	case inImportingStack:
		app.service.imports = []string{root.name + "-out"}
		importer := newStack("S2", exported, app.definition, app.service)
		importer.dependsOn = []string{root.name}
		return []*stack{root, importer}
	default:
		app.service.refs = append(app.service.refs, configID)
		root.resources = append(root.resources, app.definition, app.service)
	}
	return []*stack{root}
}

func (in *incident) playStory(app storyApp) {
	in.start(runlog.CommandDeploy, provider.WaitFull)
	in.quiesce()

	firstConfig := *app.config
	firstService := *app.service
	last := in.stacks[len(in.stacks)-1]
	healthy := slices.Clone(last.resources)
	failing := &resource{id: "Failing", typ: "AWS::SSM::Parameter", bad: true, dependsOn: app.service.id}
	if last.child != nil {
		failing.dependsOn = "Kid"
	}

	in.revertsHang = in.story.revertsHang
	for _, move := range in.story.moves {
		command := runlog.CommandDeploy
		wait := provider.WaitDefault
		switch move {
		case cancelledCrash:
			last.resources = healthy
			wait = provider.WaitFull
			app.newImage(true)
		case crashWithNewConfig:
			last.resources = healthy
			app.newImage(true)
			app.newConfig(in.story.config)
		case failingFix:
			last.resources = append(slices.Clone(healthy), failing)
			app.newImage(false)
			app.newConfig(in.story.config)
		case previousCommit:
			last.resources = healthy
			*app.config = firstConfig
			*app.service = firstService
		case manualRollback:
			command = runlog.CommandRollback
		}

		app.definition.replacements = app.service.text
		in.start(command, wait)
		in.watch()
		in.cancelAll()
	}
	in.end()
}

func (app storyApp) newImage(crashes bool) {
	app.service.text++
	app.service.hangs = crashes
}

func (app storyApp) newConfig(change configChange) {
	app.config.replacements++
	if change != renamedConfig {
		return
	}

	old := app.config.id
	app.config.id = configID + number(app.config.replacements)
	app.service.refs = slices.Clone(app.service.refs) // The first version shares the slice.
	if i := slices.Index(app.service.refs, old); i >= 0 {
		app.service.refs[i] = app.config.id
	}
}
