package slow

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

const (
	// rolloutTime is how long a deployment takes to complete, or to trip the circuit breaker.
	rolloutTime = 3 * time.Minute
	// drainTime is how long a deleted service is DRAINING.
	drainTime = time.Minute
)

// containers simulates ECS services. The tasks of earlier deployments keep running until the newest deployment has completed.
//
// With a circuit breaker, a deployment that can't reach a steady state fails and launches no more tasks. If the circuit breaker has
// rollback enabled, ECS then redeploys the last completed revision.
// https://docs.aws.amazon.com/goto/WebAPI/ecs-2014-11-13/DeploymentCircuitBreaker
//
// A deleted service is DRAINING until its tasks have stopped, and its name is taken until then (the API reference of DeleteService).
type containers struct {
	// definitions maps a task definition's family and revision to the request that registered it.
	definitions map[string]string
	services    map[string]*service // by name
	started     int
}

type service struct {
	described         object // the service as the emulator last described it
	breaker, rollback bool
	deployments       []deployment // oldest first
	drained           time.Time    // when the service finishes draining; zero until the service is deleted
}

type deployment struct {
	id, definition, text string
	started              time.Time
	state                string
}

const (
	inProgress = "IN_PROGRESS"
	completed  = "COMPLETED"
	failed     = "FAILED"
)

func (e *containers) refuse(c Call, now time.Time) *apiError {
	if c.String() != "ecs CreateService" {
		return nil
	}
	if s := e.services[c.Field("serviceName")]; s != nil && now.Before(s.drained) {
		return &apiError{400, "InvalidParameterException", "Unable to Start a service that is still Draining."}
	}
	return nil
}

func (e *containers) follow(c Call, r *response, now time.Time) {
	if c.Service != "ecs" || !r.ok() {
		return
	}
	request := parse(c.Body)
	answer := parse(r.body)
	described, _ := answer["service"].(object)
	name := text(described, "serviceName")
	switch c.Operation {
	case "RegisterTaskDefinition":
		e.definitions[path.Base(text(answer, "taskDefinition", "taskDefinitionArn"))] = string(c.Body)
	case "CreateService", "UpdateService":
		if c.Operation == "CreateService" {
			e.services[name] = &service{}
		}
		if s := e.services[name]; s != nil {
			e.change(s, request, described, now)
			r.set(object{"service": e.describe(s, now)})
		}
	case "DeleteService":
		if s := e.services[name]; s != nil && s.drained.IsZero() {
			s.drained = now.Add(drainTime)
			r.set(object{"service": e.describe(s, now)})
		}
	case "DescribeServices":
		names, _ := request["services"].([]any)
		if len(names) != 1 {
			return
		}
		s := e.services[path.Base(text(names[0]))]
		if s == nil || s.gone(now) {
			return
		}
		if found, _ := answer["services"].([]any); len(found) == 1 && s.drained.IsZero() {
			s.described, _ = found[0].(object)
		}
		r.set(object{"services": []any{e.describe(s, now)}, "failures": []any{}})
	}
}

func (s *service) gone(now time.Time) bool { return !s.drained.IsZero() && !now.Before(s.drained) }

// change starts a deployment if the request changes the configuration of the service's tasks.
func (e *containers) change(s *service, request, described object, now time.Time) {
	e.advance(s, now)
	s.described = described
	if breaker := at(request, "deploymentConfiguration", "deploymentCircuitBreaker"); breaker != nil {
		s.breaker, s.rollback = at(breaker, "enable") == true, at(breaker, "rollback") == true
	}
	definition := text(described, "taskDefinition")
	same := len(s.deployments) > 0 && s.deployments[len(s.deployments)-1].definition == definition
	if same && request["forceNewDeployment"] != true && request["networkConfiguration"] == nil && request["loadBalancers"] == nil {
		return
	}
	uses, _ := json.Marshal([]any{definition, described["networkConfiguration"], described["loadBalancers"]}) // decoded JSON values can always be encoded
	e.start(s, definition, string(uses)+e.definitions[path.Base(definition)], now)
}

func (e *containers) start(s *service, definition, text string, now time.Time) {
	e.started++
	s.deployments = append(s.deployments, deployment{
		id: fmt.Sprintf("ecs-svc/%019d", e.started), definition: definition, text: text, started: now, state: inProgress,
	})
}

// advance ends the deployments whose time is up.
func (e *containers) advance(s *service, now time.Time) {
	for len(s.deployments) > 0 {
		primary := &s.deployments[len(s.deployments)-1]
		end := primary.started.Add(rolloutTime)
		switch {
		case primary.state != inProgress || now.Before(end):
			return
		case !strings.Contains(primary.text, FailsLate):
			primary.state = completed
			s.deployments = s.deployments[len(s.deployments)-1:]
		case !s.breaker:
			return // without a circuit breaker, ECS retries a failing deployment forever
		default:
			primary.state = failed
			if good := s.deployments[0]; s.rollback && good.state == completed {
				e.start(s, good.definition, good.text, end)
			}
		}
	}
}

func (e *containers) describe(s *service, now time.Time) object {
	e.advance(s, now)
	desired := s.described["desiredCount"]
	s.described["runningCount"] = 0
	var listed []any
	for i, d := range slices.Backward(s.deployments) {
		one := object{
			"id": d.id, "status": "ACTIVE", "taskDefinition": d.definition, "rolloutState": d.state,
			"desiredCount": desired, "runningCount": 0, "createdAt": d.started.Unix(),
		}
		switch d.state {
		case completed:
			one["runningCount"] = desired
			s.described["runningCount"] = desired
		case failed:
			one["rolloutStateReason"] = "ECS deployment circuit breaker: tasks failed to start."
		}
		if i == len(s.deployments)-1 {
			one["status"] = "PRIMARY"
			s.described["taskDefinition"] = d.definition
		}
		listed = append(listed, one)
	}
	s.described["deployments"] = listed
	if !s.drained.IsZero() {
		s.described["status"] = "DRAINING"
	}
	return s.described
}

func (e *containers) serving(now time.Time) []Revision {
	var out []Revision
	for name, s := range e.services {
		e.advance(s, now)
		for i, d := range s.deployments {
			if s.gone(now) || strings.Contains(d.text, FailsLate) {
				continue
			}
			// A newer deployment replaced this one before it completed, so ECS will never roll back to it. Its task definition may
			// therefore be deleted. Remove the definition from d.text, which names the resources in use. The deployment's tasks still use
			// the rest of them.
			if d.state == inProgress && i < len(s.deployments)-1 {
				d.text = strings.Replace(d.text, d.definition, "", 1)
			}
			out = append(out, Revision{Of: "the ECS service " + name, Text: d.text})
		}
	}
	return out
}
