package asl

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	maxNameLength = 80
	// maxSeconds is the maximum duration of a timeout or a wait.
	maxSeconds = 99999999
	// maxRetryDelay is the maximum value of MaxDelaySeconds.
	maxRetryDelay = 31622399
)

func (l *loader) state(name string, v any) *state {
	s := &state{name: name}
	o := l.object(name, "", v)
	if o.fields == nil {
		return s
	}
	s.kind = kind(o.needText("Type"))
	o.text("Comment")
	switch s.kind {
	case kindTask:
		l.task(s, o)
	case kindMap:
		l.mapState(s, o)
	case kindChoice:
		l.choiceState(s, o)
	case kindWait:
		l.wait(s, o)
	case kindPass:
		l.pass(s, o)
	case kindSucceed:
		s.inputPath, s.outputPath = o.path("InputPath"), o.path("OutputPath")
	case kindFail:
		s.failError, s.errorPath = l.textOrPath(s, o, "Error")
		s.failCause, s.causePath = l.textOrPath(s, o, "Cause")
	case "":
		return s
	default:
		l.addProblem(name, "state type %s is not supported", s.kind)
		return s
	}
	o.done()
	return s
}

// textOrPath reads the Error or Cause field of a Fail state. The definition gives either literal text, as in "Error", or a JSONPath, as in
// "ErrorPath". Giving both is an error.
func (l *loader) textOrPath(s *state, o *object, field string) (string, *path) {
	text := o.text(field)
	if !o.has(field + "Path") {
		return text, nil
	}
	if o.has(field) {
		l.addProblem(s.name, "%s and %sPath exclude each other", field, field)
	}
	return "", new(l.path(s.name, field+"Path", o.text(field+"Path"), false))
}

// transition reads a state's Next or End field. Exactly one of the two must be present. It also reads InputPath and OutputPath.
func (l *loader) transition(s *state, o *object) {
	s.inputPath, s.outputPath = o.path("InputPath"), o.path("OutputPath")
	s.next = o.text("Next")
	end, hasEnd := o.get("End")
	switch {
	case hasEnd && end != true:
		l.addProblem(s.name, "End must be true")
	case hasEnd && o.has("Next"):
		l.addProblem(s.name, "Next and End exclude each other")
	case !hasEnd && s.next == "":
		l.addProblem(s.name, "Next or End is missing")
	}
}

// resources are the supported task resources. The key is the part of the ARN after the partition.
var resources = map[string]resource{
	":states:::lambda:invoke":                {"lambda", "invoke", map[string]bool{"FunctionName": true, "Payload": true}},
	":states:::lambda:" + invokeAndWait:      {"lambda", invokeAndWait, map[string]bool{"FunctionName": true, "Payload": true}},
	":states:::states:startExecution":        {"states", "startExecution", map[string]bool{"StateMachineArn": true, "Name": false, "Input": false}},
	":states:::states:startExecution.sync:2": {"states", "startExecution.sync:2", map[string]bool{"StateMachineArn": true, "Name": false, "Input": false}},
}

// partitions matches the start of an ARN, up to and including the partition
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference-arns.html).
var partitions = regexp.MustCompile(`^arn:aws(-cn|-us-gov)?`)

func (l *loader) task(s *state, o *object) {
	l.transition(s, o)
	if arn := o.needText("Resource"); arn != "" {
		r, ok := resources[strings.TrimPrefix(arn, partitions.FindString(arn))]
		if !ok {
			l.addProblem(s.name, "resource %s is not supported", arn)
		}
		s.resource = r
	}
	l.hasToken = s.resource.action == invokeAndWait
	s.parameters = o.template("Parameters")
	l.hasToken = false
	if parameters, ok := o.fields["Parameters"].(map[string]any); ok {
		l.taskParameters(s, parameters)
	} else if !o.has("Parameters") {
		l.addProblem(s.name, "Parameters is missing")
	}
	s.resultSelector = o.template("ResultSelector")
	s.resultPath = o.resultPath()
	s.timeout = o.seconds("TimeoutSeconds", 1, maxSeconds)
	if o.has("TimeoutSecondsPath") {
		p := l.path(s.name, "TimeoutSecondsPath", o.text("TimeoutSecondsPath"), false)
		s.timeoutPath = &p
		if s.timeout != 0 {
			l.addProblem(s.name, "TimeoutSeconds and TimeoutSecondsPath exclude each other")
		}
	}
	l.errorHandlers(s, o)
}

func (l *loader) taskParameters(s *state, parameters map[string]any) {
	if s.resource.fields == nil {
		return
	}
	given := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(parameters)) {
		name := strings.TrimSuffix(key, ".$")
		given[name] = true
		if _, ok := s.resource.fields[name]; !ok {
			l.addProblem(s.name, "field Parameters.%s is not supported for %s:%s", key, s.resource.service, s.resource.action)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.resource.fields)) {
		if s.resource.fields[name] && !given[name] {
			l.addProblem(s.name, "Parameters.%s is missing", name)
		}
	}
}

func (l *loader) mapState(s *state, o *object) {
	l.transition(s, o)
	s.itemsPath = path{text: "$"}
	if o.has("ItemsPath") {
		s.itemsPath = l.path(s.name, "ItemsPath", o.text("ItemsPath"), true)
	}
	s.concurrency = inlineConcurrency
	if n, ok := o.integer("MaxConcurrency", 0, 1000); ok && n > 0 {
		s.concurrency = min(int(n), inlineConcurrency)
	}
	s.resultSelector = o.template("ResultSelector")
	s.resultPath = o.resultPath()
	l.errorHandlers(s, o)

	outside := l.inMap
	l.inMap = true
	defer func() { l.inMap = outside }()
	s.itemSelector = o.template("ItemSelector")
	processor, ok := o.get("ItemProcessor")
	if !ok {
		l.addProblem(s.name, "ItemProcessor is missing")
		return
	}
	p := l.object(s.name, "ItemProcessor", processor)
	if config, ok := p.get("ProcessorConfig"); ok {
		c := l.object(s.name, "ItemProcessor.ProcessorConfig", config)
		if mode := c.text("Mode"); mode != "INLINE" && c.fields != nil {
			l.addProblem(s.name, "ItemProcessor.ProcessorConfig.Mode must be INLINE")
		}
		c.done()
	}
	sc := l.scope(s.name, p)
	s.processor = &sc
	p.done()
}

func (l *loader) wait(s *state, o *object) {
	l.transition(s, o)
	switch {
	case o.has("Seconds") == o.has("SecondsPath"):
		if !o.has("Timestamp") && !o.has("TimestampPath") {
			l.addProblem(s.name, "a Wait state has either Seconds or SecondsPath")
		}
		o.get("Seconds")
		o.get("SecondsPath")
	case o.has("Seconds"):
		s.seconds = o.seconds("Seconds", 0, maxSeconds)
	default:
		p := l.path(s.name, "SecondsPath", o.text("SecondsPath"), true)
		s.secondsPath = &p
	}
}

func (l *loader) pass(s *state, o *object) {
	l.transition(s, o)
	s.result, s.hasResult = o.get("Result")
	s.parameters = o.template("Parameters")
	s.resultPath = o.resultPath()
}

func (l *loader) choiceState(s *state, o *object) {
	s.inputPath, s.outputPath = o.path("InputPath"), o.path("OutputPath")
	s.fallback = o.text("Default")
	if !o.has("Choices") {
		l.addProblem(s.name, "Choices is missing")
	}
	for _, rule := range o.list("Choices") {
		c := choice{next: rule.needText("Next")}
		rule.text("Comment")
		c.test = l.condition(rule)
		rule.done()
		s.choices = append(s.choices, c)
	}
}

// condition reads the condition of a Choice rule. The condition is either a single operator with its Variable, or an And, Or or Not
// expression.
func (l *loader) condition(rule *object) condition {
	inner := func(name string) []condition {
		var all []condition
		for _, one := range rule.list(name) {
			all = append(all, l.condition(one))
			one.done()
		}
		return all
	}
	switch {
	case rule.has("And"):
		return allOf(inner("And"))
	case rule.has("Or"):
		return anyOf(inner("Or"))
	case rule.has("Not"):
		v, _ := rule.get("Not")
		one := l.object(rule.state, rule.field("Not"), v)
		c := not{l.condition(one)}
		one.done()
		return c
	}
	if rule.fields == nil {
		return nil
	}
	var variable path
	if text := rule.needText("Variable"); text != "" {
		variable = l.path(rule.state, rule.field("Variable"), text, true)
	}
	var found condition
	for _, operator := range slices.Sorted(maps.Keys(rule.fields)) {
		if operator == "IsPresent" {
			v, _ := rule.get(operator)
			want, ok := v.(bool)
			if !ok {
				l.addProblem(rule.state, "%s must be true or false", rule.field(operator))
			}
			found = l.onlyCondition(rule, found, present{variable, want})
			continue
		}
		match, known, ok := comparisonFor(operator, rule.fields[operator])
		if !known {
			continue
		}
		rule.get(operator)
		if !ok {
			l.addProblem(rule.state, "%s has a constant of the wrong type", rule.field(operator))
		}
		found = l.onlyCondition(rule, found, comparison{variable, match})
	}
	if found == nil {
		l.addProblem(rule.state, "%s has no comparison operator that is supported", rule.what)
	}
	return found
}

func (l *loader) onlyCondition(rule *object, before, found condition) condition {
	if before != nil {
		l.addProblem(rule.state, "%s has more than one comparison operator", rule.what)
	}
	return found
}

// errorNames are the predefined error names that this package accepts in Retry and Catch. As in Step Functions, States.Runtime is accepted
// but never matches. The predefined names that are not listed belong to unsupported features.
var errorNames = map[string]bool{
	errAll: true, errTaskFailed: true, errTimeout: true, errRuntime: true, errDataLimit: true, errResultPath: true, errConflict: true,
}

func (l *loader) errorHandlers(s *state, o *object) {
	retry := o.list("Retry")
	for i, r := range retry {
		t := retrier{errors: l.errorEquals(r, i == len(retry)-1), interval: time.Second, maxAttempts: 3, backoff: 2}
		if r.has("IntervalSeconds") {
			t.interval = r.seconds("IntervalSeconds", 0, maxSeconds)
		}
		if n, ok := r.integer("MaxAttempts", 0, maxSeconds); ok {
			t.maxAttempts = int(n)
		}
		if v, ok := r.get("BackoffRate"); ok {
			n, _ := v.(json.Number)
			f, err := n.Float64()
			if err != nil || f < 1 {
				l.addProblem(s.name, "%s must be a number of at least 1", r.field("BackoffRate"))
			}
			t.backoff = f
		}
		if r.has("MaxDelaySeconds") {
			t.maxDelay = r.seconds("MaxDelaySeconds", 1, maxRetryDelay)
			if t.maxDelay > 0 && t.maxDelay <= t.interval {
				l.addProblem(s.name, "%s must be greater than IntervalSeconds", r.field("MaxDelaySeconds"))
			}
		}
		switch strategy := r.text("JitterStrategy"); {
		case strategy == "FULL":
			t.fullJitter = true
		case strategy != "NONE" && r.has("JitterStrategy"):
			l.addProblem(s.name, "%s must be FULL or NONE", r.field("JitterStrategy"))
		}
		r.text("Comment")
		r.done()
		s.retriers = append(s.retriers, t)
	}
	catch := o.list("Catch")
	for i, c := range catch {
		s.catchers = append(s.catchers, catcher{
			errors:     l.errorEquals(c, i == len(catch)-1),
			resultPath: c.resultPath(),
			next:       c.needText("Next"),
		})
		c.text("Comment")
		c.done()
	}
}

func (l *loader) errorEquals(o *object, last bool) []string {
	names := o.texts("ErrorEquals")
	for _, name := range names {
		switch {
		case name == errAll && (len(names) > 1 || !last):
			l.addProblem(o.state, "%s: States.ALL must stand alone, in the last entry", o.field("ErrorEquals"))
		case strings.HasPrefix(name, "States.") && !errorNames[name]:
			l.addProblem(o.state, "%s: error name %s is not supported", o.field("ErrorEquals"), name)
		}
	}
	return names
}
