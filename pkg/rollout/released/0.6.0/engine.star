# The engine of a rollout: it checks a flow definition, plans its steps, and walks them. What a step does is its driver's matter, which
# registers a handler for each of its step types. Everything that leaves the program goes through the modules loaded here; their results
# are recorded, so that a repeated run of the program comes to where the last one was.

load("module:gitlab", "call_api", "channel", "post_value", "receive")
load("module:gitlab-function", gitlab_function_run = "run")
load("module:governance", "ALLOW", "DENY", "REQUIRE_APPROVAL", "evaluate")
load("module:kubernetes", "get_object")

_TOPIC = "com.gitlab.cd.deployment"
_EVENT = "com.gitlab.cd."
_REASON = "com.gitlab.cd.reason."
_STAGE_TYPE = "com.gitlab.cd.steps.stage"
_WAIT_TYPE = "com.gitlab.cd.steps.wait"
_APPROVAL_TYPE = "com.gitlab.cd.steps.approval"
_ACTION_TRIGGERS = {"com.gitlab.cd.action.promote": "com.gitlab.cd.deployment_promoted"}
_ADVANCED = "com.gitlab.cd.environment_advanced"
_FLAGS = ["hitl", "governance"]

# The registered step types. They can only be added to while the program loads.
_STEPS = {}

def gl_run(function, inputs):
    """Calls a function and returns its output. An error of the function ends the rollout."""
    return gather(gitlab_function_run(function = function, inputs = inputs))

def failure(reason, message):
    """Describes why a step can't be done: a code that its driver owns, and a sentence for people."""
    return {"reason": reason, "message": message}

def register(step_type, *, run = None, build = None, validate = None, action = None):
    """Says what carries out the steps of a type: a handler, or a function that makes handlers once the whole flow is known."""
    if step_type in [_STAGE_TYPE, _APPROVAL_TYPE]:
        fail("the step type %s is the engine's own" % step_type)
    if step_type in _STEPS:
        fail("the step type %s is registered already" % step_type)
    if (run == None) == (build == None):
        fail("the step type %s needs either run or build" % step_type)
    if action != None and action not in _ACTION_TRIGGERS:
        fail("the step type %s has the action %s: allowed is %s" % (step_type, action, ", ".join(sorted(_ACTION_TRIGGERS))))
    _STEPS[step_type] = {"run": run, "build": build, "validate": validate, "action": action}

# --- failures and events --------------------------------------------------------------------------------------------

def _engine_failure(code, message):
    return failure(_REASON + code, message)

def _is_failure(value):
    return type(value) == "dict" and type(value.get("reason")) == "string" and type(value.get("message")) == "string"

def _refusal(data, problem):
    """A problem and the data of the step, the stage or the whole rollout that it is about."""
    return {"data": data, "problem": problem}

def _with(data, more):
    out = dict(data)
    out.update(more)
    return out

def _answer(what, status, body, error):
    """What was wrong with the answer to a report, None for nothing."""
    if error != None and error != "":
        return "%s was not reported: %s" % (what, error)
    if status != 202:
        return "%s was not reported: status %s: %s" % (what, status, body)
    return None

def _build_emitter(token, rollout_id):
    """Makes the function that reports events. A report that is lost ends the rollout, unless it is about a failure."""
    if token == None or rollout_id == None:
        print("there is no callback token or no rollout id: nothing is reported")
        return lambda event, data, failing = False: None

    def emit(event, data, failing = False):
        status, _, body, error = gather(call_api(
            method = "POST",
            path = "/api/v4/rollouts/%s" % rollout_id,
            headers = {"Content-Type": "application/json", "Authorization": "Bearer " + token},
            body = json.encode({"topic": _TOPIC, "type": _EVENT + event, "data": data}),
        ))
        problem = _answer(event, status, body, error)
        if problem == None:
            return
        if not failing:
            fail(problem)
        print(problem)

    return emit

def _emit_failed(emit, event, data, problem):
    emit(event, _with(data, {"reason": problem["reason"], "error": problem["message"]}), failing = True)

def _report_failure(emit, data, problem):
    print("%s: %s" % (problem["reason"], problem["message"]))
    _emit_failed(emit, "step_failed", data, problem)

def _service_reporter(emit, data, state):
    """Makes the function with which a handler walks the services of its step. It keeps the first failure: a handler can't lose it."""

    def conclude(about, problem):
        if problem == None:
            emit("service_succeeded", about)
            return
        if not _is_failure(problem):
            fail("deploying %s returned a %s: None or failure(reason, message) is expected" % (about["service"], type(problem)))
        _emit_failed(emit, "service_failed", about, problem)
        state.setdefault("failure", problem)

    def one_by_one(services, deploy_one):
        for service in services:
            about = _with(data, {"service": str(service)})
            emit("service_started", about)
            problem = deploy_one(service)
            conclude(about, problem)
            if problem != None:
                return problem
        return None

    def at_once(services, deploy_all):
        abouts = [_with(data, {"environment": str(environment), "service": str(service)}) for environment, service in services]
        for about in abouts:
            emit("service_started", about)
        problems = deploy_all()
        if type(problems) != "list" or len(problems) != len(abouts):
            fail("deploying %d services together must return a list with a result for each" % len(abouts))
        for about, problem in zip(abouts, problems):
            conclude(about, problem)
        return ([problem for problem in problems if problem != None] + [None])[0]

    def report(services, deploy_one, together = False):
        return (at_once if together else one_by_one)(services, deploy_one)

    return report

# --- checks ---------------------------------------------------------------------------------------------------------

def _require(kwargs, name):
    if name not in kwargs:
        fail("the keyword argument %s is missing" % name)
    return kwargs[name]

def _feature_flags(given):
    """The flags that are on, or what is wrong with them."""
    on = {name: False for name in _FLAGS}
    if given == None:
        return on, None
    if type(given) != "dict":
        return on, _engine_failure("feature_flags_invalid", "feature_flags is a %s: an object of flags that are true or false is expected" % type(given))
    for name in _FLAGS:
        if name in given:
            if type(given[name]) != "bool":
                return on, _engine_failure("feature_flags_invalid", "feature_flags.%s is a %s: true or false is expected" % (name, type(given[name])))
            on[name] = given[name]
    return on, None

def _check_identity(name, value):
    digits = str(value)
    if value == None or digits != "" and all([c in "0123456789" for c in digits.elems()]):
        return None
    return _engine_failure("rollout_identity_invalid", "%s is not made of digits alone" % name)

def _invalid(message, data):
    return _refusal(data, _engine_failure("flow_definition_invalid", message))

def _check_step_shape(step, path, data):
    """What is wrong with a step that stands for itself, None for nothing."""
    if type(step) != "dict":
        return _invalid("%s is a %s: an object is expected" % (path, type(step)), data)
    if "type" not in step:
        return _invalid("%s has no type" % path, data)
    if type(step["type"]) != "string":
        return _invalid("the type of %s is a %s: a text is expected" % (path, type(step["type"])), data)
    data = _with(data, {"step_type": step["type"]})
    if step["type"] == _WAIT_TYPE:
        if "seconds" not in step:
            return _invalid("%s waits and has no seconds" % path, data)
        if type(step["seconds"]) != "int":
            return _invalid("the seconds of %s are a %s: a whole number is expected" % (path, type(step["seconds"])), data)
    if step["type"] == _APPROVAL_TYPE and "reason" in step and type(step["reason"]) != "string":
        return _invalid("the reason of %s is a %s: a text is expected" % (path, type(step["reason"])), data)
    return None

def _check_stage_shape(stage, path, position):
    data = {"position": position, "step_type": _STAGE_TYPE}
    if type(stage.get("name")) != "string" or stage["name"] == "":
        return _invalid("the stage %s has no name" % path, data)
    data["stage_name"] = stage["name"]
    if "steps" not in stage:
        return _invalid("the stage %s has no steps" % path, data)
    if type(stage["steps"]) != "list":
        return _invalid("the steps of %s are a %s: a list is expected" % (path, type(stage["steps"])), data)
    if len(stage["steps"]) == 0:
        return _invalid("the stage %s has an empty list of steps" % path, data)
    return None

def _check_flow_document(flow, environments):
    """What is wrong with the document as a whole, None for nothing."""
    nowhere = {"position": []}
    if type(flow) != "dict":
        return _invalid("flow_definition is a %s: an object is expected" % type(flow), nowhere)
    if type(environments) != "dict":
        return _refusal(nowhere, _engine_failure("environments_invalid", "environments is a %s: an object is expected" % type(environments)))
    if "environments" in flow and type(flow["environments"]) != "dict":
        return _refusal(nowhere, _engine_failure("environments_invalid", "flow_definition.environments is a %s: an object is expected" % type(flow["environments"])))
    if "steps" not in flow:
        return _invalid("flow_definition has no steps", nowhere)
    if type(flow["steps"]) != "list":
        return _invalid("flow_definition.steps is a %s: a list is expected" % type(flow["steps"]), nowhere)
    if len(flow["steps"]) == 0:
        return _invalid("flow_definition.steps is empty: there is no work", nowhere)
    return None

# --- the plan -------------------------------------------------------------------------------------------------------

def _step_resource(rollout, position):
    """The canonical name of a step or stage: by its place and never by its name. None where the rollout has none."""
    if rollout == None:
        return None
    return rollout + "".join(["/steps/%d" % n for n in position])

def _action(kind, data, rollout, step = None):
    return {"kind": kind, "data": data, "resource": _step_resource(rollout, data["position"]), "step": step}

def _step_environment(action, flow, environments):
    """Gives a step the environment that it names. Returns what is wrong with that, None for nothing."""
    action["environment"], action["services"] = None, {}
    if "environment" not in action["step"]:
        return None
    name = str(action["step"]["environment"])
    if name not in environments:
        return _engine_failure("environment_not_found", "the environment %s is not among environments" % name)
    configured = flow.get("environments", {})
    if name not in configured:
        return _engine_failure("service_environment_not_found", "the environment %s is not among flow_definition.environments" % name)
    path = "flow_definition.environments.%s" % name
    if type(configured[name]) != "dict":
        return _engine_failure("environments_invalid", "%s is a %s: an object is expected" % (path, type(configured[name])))
    services = configured[name].get("services")
    if type(services) != "dict":
        return _engine_failure("environments_invalid", "%s.services is a %s: an object is expected" % (path, type(services)))
    action["environment"], action["services"] = environments[name], services
    return None

def _passes(refused, refusal):
    """Whether a check has found nothing. What it has found is kept."""
    if refusal != None:
        refused.append(refusal)
    return refusal == None

def _unroll(flow, rollout, refused):
    """The stages and steps that have the form of one, in order."""
    actions = []
    for i, step in enumerate(flow["steps"]):
        path = "steps[%d]" % i
        if not _passes(refused, _check_step_shape(step, path, {"position": [i]})):
            continue
        if step["type"] != _STAGE_TYPE:
            actions.append(_action("step", {"position": [i]}, rollout, step))
        elif _passes(refused, _check_stage_shape(step, path, [i])):
            stage = {"stage_name": step["name"], "position": [i]}
            actions.append(_action("stage_started", stage, rollout))
            for j, child in enumerate(step["steps"]):
                data = {"stage_name": step["name"], "position": [i, j]}
                if _passes(refused, _check_step_shape(child, "%s.steps[%d]" % (path, j), data)):
                    actions.append(_action("step", data, rollout, child))
            actions.append(_action("stage_succeeded", stage, rollout))
    return actions

def _resolve_step(action, flow, environments):
    step, data = action["step"], action["data"]
    data["step_type"] = step["type"]
    if "environment" in step:
        data["environment"] = str(step["environment"])
    if step["type"] not in _STEPS and step["type"] != _APPROVAL_TYPE:
        return _refusal(data, _engine_failure("unsupported_step_type", "nothing carries out steps of the type %s" % step["type"]))
    problem = _step_environment(action, flow, environments)
    return problem and _refusal(data, problem)

def _plan(flow, environments, rollout, refused):
    """All that can be done, in order. The rest is added to refused: first what has the wrong form."""
    actions = _unroll(flow, rollout, refused)
    return [action for action in actions if action["kind"] != "step" or _passes(refused, _resolve_step(action, flow, environments))]

def _steps_of(actions):
    return [action for action in actions if action["kind"] == "step"]

def _owned_steps(actions, role, version_set):
    """The steps by the function that their types have registered for a role, in the order of the first that each one owns."""
    groups = {}
    for action in _steps_of(actions):
        owner = _STEPS.get(action["step"]["type"], {}).get(role)
        if owner != None:
            group = groups.setdefault(owner, {"data": [], "steps": []})
            group["data"].append(action["data"])
            group["steps"].append({
                "step": action["step"],
                "environment": action["environment"],
                "services": action["services"],
                "version_set": version_set,
            })
    return groups.items()

def _validate_flow(actions, version_set, refused, all_problems):
    """A validator's failure is about its first step, unless it has the index of another one. Under more it may have other failures."""
    for validate, group in _owned_steps(actions, "validate", version_set):
        if refused and not all_problems:
            return
        problem = validate(group["steps"])
        if problem != None:
            if not _is_failure(problem):
                fail("a validator returned a %s: None or failure(reason, message) is expected" % type(problem))
            refused.extend([_refusal(group["data"][one.get("index", 0)], one) for one in [problem] + problem.get("more", [])])

def _built_handlers(build, steps):
    """The handlers that a builder makes for its step types, and what is wrong with them."""
    built = build(steps)
    if type(built) not in ["tuple", "list"] or len(built) != 2:
        return {}, _engine_failure("handler_builder_invalid", "a builder returned a %s: a pair of handlers and None or a failure is expected" % type(built))
    handlers, problem = built
    if problem != None:
        return {}, problem if _is_failure(problem) else _engine_failure("handler_builder_invalid", "a builder's failure is a %s" % type(problem))
    if type(handlers) != "dict":
        return {}, _engine_failure("handler_builder_invalid", "a builder's handlers are a %s: an object by step type is expected" % type(handlers))
    for step_type, handler in handlers.items():
        if step_type not in _STEPS or _STEPS[step_type]["build"] != build:
            return {}, _engine_failure("handler_builder_invalid", "a builder made a handler for %s, which it has not registered" % step_type)
        if type(handler) not in ["function", "builtin_function_or_method"]:
            return {}, _engine_failure("handler_builder_invalid", "a builder's handler for %s is a %s" % (step_type, type(handler)))
    for entry in steps:
        if entry["step"]["type"] not in handlers:
            return {}, _engine_failure("handler_builder_invalid", "a builder made no handler for %s" % entry["step"]["type"])
    return handlers, None

def _bind_handlers(actions, version_set):
    """The handler of every step type, or the first builder that has failed."""
    handlers = {step_type: record["run"] for step_type, record in _STEPS.items() if record["run"] != None}
    for build, group in _owned_steps(actions, "build", version_set):
        built, problem = _built_handlers(build, group["steps"])
        if problem != None:
            return handlers, _refusal(group["data"][0], problem)
        handlers.update(built)
    return handlers, None

# --- approvals and policies -----------------------------------------------------------------------------------------

def _approval_reason(actions, at):
    """Why an approval is asked for, where its author does not say: what comes after it."""
    given = actions[at]["step"].get("reason", "").strip()
    if given != "":
        return given
    for action in actions[at + 1:]:
        if action["kind"] == "stage_started":
            return "Approve before the stage %s begins." % action["data"]["stage_name"]
        if action["kind"] == "step" and "stage_name" in action["data"]:
            return "Approve before the next step of the stage %s." % action["data"]["stage_name"]
        if action["kind"] == "step":
            return "Approve before the next step."
    return "Approve before the rollout is complete."

def _check_hitl(actions, flags, answerable):
    """Refuses approval steps that nobody could answer."""
    for action in _steps_of(actions):
        if action["step"]["type"] == _APPROVAL_TYPE:
            if not flags["hitl"]:
                return _refusal(action["data"], _engine_failure("approval_unavailable", "approvals are turned off (feature_flags.hitl)"))
            if not answerable:
                return _refusal(action["data"], _engine_failure("approval_unavailable", "without a callback token and a rollout id nobody can be asked"))
            return None
    return None

def _actor(answer):
    actor = answer.get("actor")
    if type(actor) != "dict" or type(actor.get("name")) not in ["string", "int"] or type(actor.get("id")) not in ["string", "int"]:
        return None
    return {"name": str(actor["name"]), "id": str(actor["id"])}

def _who(actor):
    return "somebody" if actor == None else "%s (%s)" % (actor["name"], actor["id"])

def _build_asker(token, rollout_id, deadline):
    """Makes the function that asks people. It returns who has approved, or why the rollout can't go on."""

    def ask(data):
        if token == None or rollout_id == None:
            return None, _engine_failure("approval_unavailable", "without a callback token and a rollout id nobody can be asked")
        reply = channel()
        status, _, body, error = gather(post_value(
            path = "/api/v4/rollouts/%s" % rollout_id,
            headers = {"Authorization": "Bearer " + token},
            value = {"topic": _TOPIC, "type": _EVENT + "approval_requested", "data": _with(data, {"reply": reply})},
        ))
        problem = _answer("approval_requested", status, body, error)
        if problem != None:
            return None, _engine_failure("approval_unavailable", problem)
        answer = gather(receive(reply, timeout = deadline))
        if answer == None and deadline != None:
            return None, _engine_failure("approval_unavailable", "nobody has answered within %d seconds" % deadline)
        if type(answer) != "dict":
            return None, _engine_failure("approval_invalid", "the answer is a %s: an object is expected" % type(answer))
        if answer.get("position") != data["position"]:
            return None, _engine_failure("approval_invalid", "the answer is about another step")
        if answer.get("result") == "reject":
            return None, _engine_failure("approval_denied", "%s has rejected it" % _who(_actor(answer)))
        if answer.get("result") != "approve":
            return None, _engine_failure("approval_invalid", "the answer neither approves nor rejects")
        return {"actor": _actor(answer)}, None

    return ask

def _build_gate(on, rollout, ledger, ask):
    """Makes the function that asks the policies whether a boundary may be passed. It returns why not, None if so."""
    if not on:
        return lambda trigger, resource, data: None

    def context(data, approval):
        out = {"ledger": ledger}
        if "stage_name" in data:
            out["environment"] = {"tier": data["stage_name"]}
        if approval != None:
            out["approval"] = approval
        return json.encode(out)

    def decide(trigger, resource, data, approval):
        decision = gather(evaluate(trigger = trigger, resource = resource, context = context(data, approval)))
        return decision if type(decision) == "dict" else {}

    def gate(trigger, resource, data):
        decision = decide(trigger, resource, data, None)
        approved = ""
        if decision.get("verdict") == REQUIRE_APPROVAL:
            first = decision.get("decision_id")
            reason = "A policy asks for an approval of %s." % trigger
            approval, problem = ask(_with(data, {"resource": resource, "reason": reason, "decision_id": first}))
            if problem != None:
                return problem
            approved = ", although %s has approved %s" % (_who(approval["actor"]), first)
            decision = decide(trigger, resource, data, {"decision_id": first, "actor": approval["actor"]})
        what = "%s of %s (decision %s)%s" % (trigger, resource, decision.get("decision_id"), approved)
        if decision.get("verdict") == ALLOW:
            return None
        if decision.get("verdict") == DENY:
            return _engine_failure("policy_denied", "a policy denies " + what)
        if decision.get("verdict") == REQUIRE_APPROVAL:
            return _engine_failure("policy_requires_approval", "a policy asks for another approval of " + what)
        return _engine_failure("policy_verdict_unknown", "a policy has an unknown verdict on " + what)

    return gate

# --- the walk -------------------------------------------------------------------------------------------------------

def _wait(step, environment, services, version_set, report):
    # A duration ends at 292 years, and more would come round to less.
    sleep(min(max(step["seconds"], 0), 9000000000) * time.second)

register(_WAIT_TYPE, run = _wait)

def _run_step(action, run):
    """Carries out a step. Returns the outcome that its stage has if it fails, None if it succeeds."""
    step, data, emit = action["step"], action["data"], run["emit"]
    declared = _STEPS.get(step["type"], {}).get("action")

    # A step outside a stage enters its environments by itself, so the policies judge it as they would judge a stage.
    triggers = [_ADVANCED] if "stage_name" not in data and ("environment" in step or "environments" in step) else []
    for trigger in triggers + ([_ACTION_TRIGGERS[declared]] if declared != None else []):
        problem = run["gate"](trigger, action["resource"], data)
        if problem != None:
            _report_failure(emit, data, problem)
            return "refused"
    print("step %s %s" % (step["type"], action["resource"]))
    emit("step_started", data)
    if step["type"] == _APPROVAL_TYPE:
        named = {"resource": action["resource"]} if action["resource"] != None else {}
        approval, problem = run["ask"](_with(_with(data, named), {"reason": action["reason"]}))
        outcome = "refused"
        if problem == None:
            print("%s has approved" % _who(approval["actor"]))
    else:
        state = {}
        problem = run["handlers"][step["type"]](step, action["environment"], action["services"], run["version_set"], _service_reporter(emit, data, state))
        outcome = "unhealthy"
        if problem != None and not _is_failure(problem):
            fail("the handler of %s returned a %s: None or failure(reason, message) is expected" % (step["type"], type(problem)))
        problem = problem or state.get("failure")
    if problem != None:
        _report_failure(emit, data, problem)
        return outcome
    emit("step_succeeded", data)
    return None

def _walk(actions, run):
    """Does what is planned. Returns whether all of it has succeeded."""
    stage, ledger, emit = None, run["ledger"], run["emit"]

    def close(outcome):
        ledger.append({"environment": stage["data"]["stage_name"], "outcome": outcome})
        print("stage %s is %s: %s" % (stage["data"]["stage_name"], outcome, json.encode(ledger)))

    for action in actions:
        if action["kind"] == "stage_started":
            problem = None if "repeated" in action else run["gate"](_ADVANCED, action["resource"], action["data"])
            if problem != None:
                _report_failure(emit, action["data"], problem)
                return False
            stage = action
            print("stage %s %s: %s" % (action["data"]["stage_name"], action["resource"], json.encode(ledger)))
            emit("stage_started", action["data"])
        elif action["kind"] == "stage_succeeded":
            if "repeated" not in action:
                close("healthy")
            stage = None
            emit("stage_succeeded", action["data"])
        else:
            outcome = _run_step(action, run)
            if outcome != None:
                if stage != None:
                    close(outcome)
                    emit("stage_failed", stage["data"], failing = True)
                return False
    return True

def _resume(actions, first, ledger):
    """Returns the actions from the top-level step with the index first. The stages before it have succeeded in an earlier rollout.

    The last approval before that step is repeated, because it was given for other plans. If it is in a stage, the events of that stage
    surround it, but the policies and the ledger have seen the stage already.
    """
    done = [action for action in actions if action["data"]["position"][0] < first]
    ledger.extend([{"environment": action["data"]["stage_name"], "outcome": "healthy"} for action in done if action["kind"] == "stage_succeeded"])
    rest = actions[len(done):]
    if not done or _steps_of(rest)[0]["step"]["type"] == _APPROVAL_TYPE:
        return rest
    last = [action for action in _steps_of(done) if action["step"]["type"] == _APPROVAL_TYPE][-1:]
    stage = [_with(action, {"repeated": True}) for action in done if last and action["kind"] != "step" and action["data"]["position"][0] == last[0]["data"]["position"][0]]
    return stage[:1] + last + stage[1:] + rest

def _prepare(flow, environments, version_set, rollout, flags, answerable, all_problems):
    """Plans the flow and binds its handlers, or lists why not. Nothing has been done when it refuses."""
    refused = []
    if not _passes(refused, _check_flow_document(flow, environments)):
        return None, None, refused
    actions = _plan(flow, environments, rollout, refused)
    _passes(refused, _check_hitl(actions, flags, answerable))
    _validate_flow(actions, version_set, refused, all_problems)
    if refused:
        return None, None, refused if all_problems else refused[:1]
    handlers, refusal = _bind_handlers(actions, version_set)
    _passes(refused, refusal)
    for at, action in enumerate(actions):
        if action["kind"] == "step" and action["step"]["type"] == _APPROVAL_TYPE:
            action["reason"] = _approval_reason(actions, at)
    return actions, handlers, refused

def main(w, *args, **kwargs):
    """Runs one rollout. One that fails for a reason that can be described ends well: its events carry the reason."""
    flow = _require(kwargs, "flow_definition")
    environments = _require(kwargs, "environments")
    version_set = _require(kwargs, "version_set")
    token, organization_id, rollout_id = kwargs.get("callback_token"), kwargs.get("organization_id"), kwargs.get("rollout_id")
    emit, nowhere = _build_emitter(token, rollout_id), {"position": []}
    flags, problem = _feature_flags(kwargs.get("feature_flags"))
    problem = problem or _check_identity("organization_id", organization_id) or _check_identity("rollout_id", rollout_id)
    if problem != None:
        return _report_failure(emit, nowhere, problem)
    rollout = None
    if organization_id == None or rollout_id == None:
        print("there is no organization id or no rollout id: the steps have no names")
    else:
        rollout = "organizations/%s/rollouts/%s" % (organization_id, rollout_id)
    if flags["governance"] and rollout == None:
        return _report_failure(emit, nowhere, _engine_failure("governance_unnameable", "policies need an organization id and a rollout id"))
    ledger, ask = [], _build_asker(token, rollout_id, kwargs.get("approval_timeout"))
    gate = _build_gate(flags["governance"], rollout, ledger, ask)
    problem = gate("com.gitlab.cd.deployment_requested", rollout, nowhere)
    if problem != None:
        return _report_failure(emit, nowhere, problem)
    actions, handlers, refused = _prepare(flow, environments, version_set, rollout, flags, token != None and rollout_id != None, kwargs.get("all_problems"))
    for refusal in refused:
        _report_failure(emit, refusal["data"], refusal["problem"])
    run = {"emit": emit, "gate": gate, "ask": ask, "handlers": handlers, "version_set": version_set, "ledger": ledger}
    if not refused and _walk(_resume(actions, kwargs.get("first_step", 0), ledger), run):
        emit("rollout_succeeded", {})
    return None
