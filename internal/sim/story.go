package sim

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// story is an incident of three commands without injected faults. One service uses one configuration, and nothing depends on that service.
// The stories are enumerated, because a random incident rarely has all that a bug of the failure path needs.
type story struct {
	shape
	// revertsHang is true if the earlier versions don't become stable either when a rollback sends them.
	revertsHang bool
	moves       [3]storyMove
}

// shape describes the app of a story.
type shape struct {
	use    use
	config configChange
}

// configChange says how a new version changes the configuration.
type configChange string

const (
	replacedConfig configChange = "replaced"
	renamedConfig  configChange = "renamed"
	retainedConfig configChange = "replaced and retained"
	// switchedConfig adds a configuration, and leaves the old one in the template until the next deploy. A retry then only removes that.
	switchedConfig configChange = "removed one commit after its last use"
	// With constantConfig, a deploy has nothing to delete but services and their definitions.
	constantConfig configChange = "never changed"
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
	// The dependencies in the state show these uses. Each is played with each change, and with reverts that hang and that don't.
	visibleUses   = [...]use{byReference, fromParent, byImport}
	configChanges = [...]configChange{replacedConfig, renamedConfig, retainedConfig}
	// In these shapes, no dependency shows what the running tasks use. To save time, each sequence of commands is played only once.
	hiddenShapes = [...]shape{
		{throughParameter, renamedConfig}, {throughParameter, switchedConfig},
		{fromParent, switchedConfig}, {fromNestedStack, switchedConfig}, {fromNestedStack, retainedConfig},
		{byText, replacedConfig}, {byText, renamedConfig},
		{afterNewID, constantConfig}, {afterNewID, renamedConfig},
	}
	firstMoves = [...]storyMove{cancelledCrash, crashWithNewConfig, failingFix}
	laterMoves = [...]storyMove{cancelledCrash, crashWithNewConfig, failingFix, previousCommit, manualRollback, sameAgain}
)

const (
	// visibleApps counts each shape with a visible use twice, because its reverts may hang.
	visibleApps = len(visibleUses) * len(configChanges) * 2
	// stories is the number of stories. The seeds from 1 to stories play each once.
	stories = (visibleApps + len(hiddenShapes)) * len(firstMoves) * len(laterMoves) * len(laterMoves)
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
	if n >= visibleApps {
		s.shape = hiddenShapes[n-visibleApps]
		s.revertsHang = hashed(seed%uint64(stories), "reverts hang")>>32%2 == 1
		return s
	}

	s.revertsHang = digit(2) == 1
	s.config = configChanges[digit(len(configChanges))]
	s.use = visibleUses[digit(len(visibleUses))]
	return s
}

func (s story) String() string {
	text := fmt.Sprintf("%s, the configuration is %s, and the commands are %q", s.use, s.config, s.moves)
	if s.revertsHang {
		return text + "; reverts hang"
	}
	return text
}

// commit is a version of a story's app. The zero value is the first one.
type commit struct {
	// image and config count the changes since the first version.
	image, config int
	crashes       bool
	// newConfig is true if this commit has changed the configuration. fails is true if it has a resource that fails.
	newConfig, fails bool
}

// next returns the commit that a move deploys after c.
func (c commit) next(move storyMove) commit {
	switch move {
	case cancelledCrash:
		return commit{image: c.image + 1, config: c.config, crashes: true}
	case crashWithNewConfig:
		return commit{image: c.image + 1, config: c.config + 1, crashes: true, newConfig: true}
	case failingFix:
		return commit{image: c.image + 1, config: c.config + 1, fails: true, newConfig: true}
	case previousCommit:
		return commit{}
	case sameAgain:
		c.newConfig = false
	}
	return c
}

// prepare sets a world up for the story, and returns the function that plays it.
func (s story) prepare(w *world) func() {
	withIncident(w)
	w.stopFaults()
	in := w.incident
	in.story = &s
	in.tiers = nil

	clear(w.s.met) // The app of the random incident is not played.
	w.recordSituation(string(s.use))
	w.stacks = s.emptyStacks()
	return in.playStory
}

// emptyStacks returns the outermost stacks of the app.
func (s story) emptyStacks() []*stack {
	newStack := func(name string) *stack { return &stack{name: name, env: home, everRetained: map[string]bool{}} }
	root := newStack("S1")

	switch s.use {
	case fromParent, fromNestedStack:
		root.child = newStack(state.NestedStackName(root.name, "Kid"))
		root.child.outer = root
	case byImport:
		importer := newStack("S2")
		importer.dependsOn = []string{root.name}
		return []*stack{root, importer}
	}
	return []*stack{root}
}

func (in *incident) playStory() {
	var current commit
	in.checkOut(current)
	in.start(runlog.CommandDeploy, provider.WaitFull)
	in.quiesce()

	in.revertsHang = in.story.revertsHang
	for _, move := range in.story.moves {
		current = current.next(move)
		in.checkOut(current)

		switch move {
		case cancelledCrash:
			in.start(runlog.CommandDeploy, provider.WaitFull)
		case manualRollback:
			in.start(runlog.CommandRollback, provider.WaitDefault)
		default:
			in.start(runlog.CommandDeploy, provider.WaitDefault)
		}
		in.watch()
		in.cancelAll()
	}
	in.end()
}

// checkOut fills the stacks with the resources of a commit. The first resource of a stack is its output, and the parameter of its nested
// stack. The last resource of a nested stack reads that parameter.
func (in *incident) checkOut(c commit) {
	all := in.all()
	holder := all[0]
	host := all[len(all)-1]
	if in.story.use == fromNestedStack {
		holder, host = host, holder
	}

	service := &resource{id: workloadID, typ: serviceType, text: c.image, hangs: c.crashes}
	if in.story.use == afterNewID && c.image > 0 {
		service.id += "1"
	}
	linked := newLink(in.story.use, holder, service)
	holder.resources = in.story.configsOf(c, linked.config)
	// The references alternate between Ref and Fn::GetAtt, so a third one is a Ref.
	linked.connect("Definition", "Definition")

	if host != holder {
		host.resources = []*resource{{id: "Other", typ: parameterType}}
	}
	if holder.outer != nil {
		holder.resources = append(holder.resources, &resource{id: "Last", typ: parameterType})
	}
	if linked.setting != nil {
		host.resources = append(host.resources, linked.setting)
	}
	host.resources = append(host.resources, &resource{id: "Definition", typ: definitionKind.name, replacements: c.image}, service)

	if c.fails {
		failing := &resource{id: "Failing", typ: parameterType, bad: true, dependsOn: service.id}
		if host.outer != nil {
			host = host.outer
			failing.dependsOn = "Kid"
		}
		host.resources = append(host.resources, failing)
	}
}

// configsOf turns the first configuration into that of a commit. It returns it, followed by the old one if the commit keeps that.
func (s story) configsOf(c commit, config *resource) []*resource {
	if s.config == constantConfig {
		return []*resource{config}
	}

	first := *config
	version := func(n int) resource {
		r := first
		r.replacements += n
		switch {
		case s.config == retainedConfig:
			r.typ = "AWS::SQS::Queue"
			r.policy = "Retain"
			r.replacePolicy = "Retain"
		case s.config != replacedConfig && n > 0:
			r.id += number(n)
		}
		return r
	}

	*config = version(c.config)
	if s.config == switchedConfig && c.newConfig {
		return []*resource{config, new(version(c.config - 1))}
	}
	return []*resource{config}
}
