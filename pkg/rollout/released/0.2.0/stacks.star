# The built-in driver: the stacks of one cloud assembly, and tests of what they have become. A service of an environment is a stack.
# It uses nothing that another driver could not use.

_STEP = "com.slipway.steps."
_REASON = "com.slipway.reason."

# The members that steps may have besides type and environment, with their types.
_MEMBERS = {
    "deploy": {"services": "list", "options": "dict"},
    "destroy": {"services": "list", "options": "dict"},
    "verify": {"services": "list"},
    "smoke": {"function": "string", "service": "string", "output": "string", "payload": "dict", "repeatable": "bool"},
    "probe": {
        "url": "string", "service": "string", "output": "string", "path": "string",
        "status": "int", "contains": "string", "attempts": "int", "interval": "int",
    },
}

# What a test is aimed at, unless that is an output of a service.
_TARGETS = {"smoke": "function", "probe": "url"}

def _kind(step):
    return step["type"].removeprefix(_STEP)

def _flaw(step, services):
    """What is wrong with the form of a step, None for nothing."""
    members = _MEMBERS[_kind(step)]
    for name, value in step.items():
        if name in ["type", "environment"]:
            continue
        if name not in members:
            return "has the member %s: it may have %s" % (name, ", ".join(members))
        if type(value) != members[name]:
            return "has a %s as %s: a %s is expected" % (type(value), name, members[name])
    target = _TARGETS.get(_kind(step))
    if target != None and [name for name in [target, "service", "output"] if name in step] not in [[target], ["service", "output"]]:
        return "needs either %s, or service and output" % target
    if step.get("attempts", 1) < 1 or step.get("interval", 0) < 0:
        return "needs at least one attempt, and an interval that is not negative"
    if target in step:
        return None
    if "environment" not in step:
        return "names no environment"
    named = [step["service"]] if target != None else step.get("services", list(services))
    if len(named) == 0:
        return "has no services"
    for name in named:
        if type(name) != "string" or name not in services:
            return "names the service %s, which the environment %s does not have" % (name, step["environment"])
    return None

def _inputs(step, **more):
    inputs = {name: value for name, value in step.items() if name not in ["type", "services", "attempts", "interval"]}
    if "environment" in step:
        inputs["environment"] = str(step["environment"])
    return inputs | more

def _calls(step, services):
    """The calls that a step will make."""
    function = "builtin://slipway." + _kind(step)
    if _kind(step) in _TARGETS:
        return [{"function": function, "inputs": _inputs(step)}]
    return [{"function": function, "inputs": _inputs(step, service = name)} for name in step.get("services", services)]

def _validate(steps):
    found, calls, owners = [], [], []
    for index, entry in enumerate(steps):
        flaw = _flaw(entry["step"], entry["services"])
        if flaw != None:
            found.append(failure(_REASON + "step_invalid", "the %s step %s" % (_kind(entry["step"]), flaw)) | {"index": index})
            continue
        for call in _calls(entry["step"], entry["services"]):
            calls.append(call)
            owners.append(index)
    for problem in gl_run("builtin://slipway.check", {"calls": calls})["failures"]:
        found.append(problem | {"index": owners[problem["index"]]})
    found = sorted(found, key = lambda problem: problem["index"])
    return found[0] | {"more": found[1:]} if found else None

def _call(step, **more):
    return gl_run("builtin://slipway." + _kind(step), _inputs(step, **more)).get("failure")

def _stacks(step, environment, services, version_set, report):
    ordered = gl_run("builtin://slipway.services", {"environment": str(step["environment"])})["services"]
    names = [name for name in ordered if name in step.get("services", services)]
    return report(reversed(names) if _kind(step) == "destroy" else names, lambda name: _call(step, service = name))

def _smoke(step, environment, services, version_set, report):
    return _call(step)

def _probe(step, environment, services, version_set, report):
    problem = _call(step)
    for _ in range(step.get("attempts", 5) - 1):
        if problem == None or problem["reason"] != _REASON + "probe_failed":
            break
        sleep(step.get("interval", 5) * time.second)
        problem = _call(step)
    return problem

def deploy():
    register(_STEP + "deploy", run = _stacks, validate = _validate, action = "com.gitlab.cd.action.promote")
    register(_STEP + "destroy", run = _stacks, validate = _validate)
    register(_STEP + "verify", run = _stacks, validate = _validate)
    register(_STEP + "smoke", run = _smoke, validate = _validate)
    register(_STEP + "probe", run = _probe, validate = _validate)
