# The built-in driver: the stacks of one cloud assembly, and tests of what they have become. A service of an environment is a stack.
# It uses nothing that another driver could not use.

_STEP = "com.slipway.steps."
_REASON = "com.slipway.reason."

# The members that steps may have besides type and environment, with their types.
_MEMBERS = {
    "deploy": {"environments": "list", "parallel": "int", "services": "list", "options": "dict"},
    "bake": {"environments": "list", "services": "list", "alarms": "list", "seconds": "int", "interval": "int", "allowNoData": "bool"},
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

# How many environments a deploy step works on at once by default, and at most. The most is the width of a Map state.
_PARALLEL, _MAX_PARALLEL = 4, 40

# A bake lasts for at most 30 days.
_MAX_BAKE = 30 * 24 * 3600

def _kind(step):
    return step["type"].removeprefix(_STEP)

def _environments(step):
    return [str(name) for name in (step["environments"] if "environments" in step else [step["environment"]])]

def _is_alarm(alarm):
    if type(alarm) == "dict":
        return sorted(alarm) == ["output", "service"] and all([type(value) == "string" and value != "" for value in alarm.values()])
    return type(alarm) == "string" and alarm != ""

def _bake_flaw(step):
    if step.get("seconds", 0) < 1 or step["seconds"] > _MAX_BAKE or step.get("interval", 1) < 1 or step.get("interval", 1) > _MAX_BAKE:
        return "needs seconds, and may have an interval: each is from 1 to %d" % _MAX_BAKE
    if step.get("alarms") == [] or not all([_is_alarm(alarm) for alarm in step.get("alarms", [])]):
        return "has invalid alarms: each is a name, an ARN, or {service, output}"
    return None

def _environments_flaw(step):
    """What is wrong with a step that has several environments. The host checks that they and their services exist."""
    if "environment" in step:
        return "has both environment and environments"
    names = step["environments"]
    if not names or any([type(name) not in ["string", "int"] for name in names]) or len({str(name): True for name in names}) < len(names):
        return "needs a list of different names as its environments"
    if step.get("services") == [] or any([type(name) != "string" for name in step.get("services", [])]):
        return "needs a list of names as its services"
    return None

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
    if step.get("parallel", 1) < 1 or step.get("parallel", 1) > _MAX_PARALLEL:
        return "can't have %d as parallel: it is from 1 to %d" % (step["parallel"], _MAX_PARALLEL)
    if _kind(step) == "bake" and _bake_flaw(step) != None:
        return _bake_flaw(step)
    if "environments" in step:
        return _environments_flaw(step)
    if target in step:
        return None
    if "environment" not in step:
        return "names no environment"
    named = [step["service"]] if target != None else step.get("services", list(services))
    if len(named) == 0:
        return "has no services"
    for name in named:
        # A destroy step may also name a stack that the app no longer has. The host checks that name.
        if type(name) != "string" or name not in services and _kind(step) != "destroy":
            return "names the service %s, which the environment %s does not have" % (name, step["environment"])
    return None

def _inputs(step, **more):
    inputs = {name: value for name, value in step.items() if name not in ["type", "services", "attempts", "interval"]}
    if "environment" in step:
        inputs["environment"] = str(step["environment"])
    return inputs | more

def _joint_call(step, environments):
    """The one call with which a deploy or bake step works on all its services in some environments."""
    inputs = {name: value for name, value in step.items() if name not in ["type", "environment", "parallel"]} | {"environments": environments}
    if "alarms" in step:
        inputs["alarms"] = [alarm if type(alarm) == "dict" else {"name": alarm} for alarm in step["alarms"]]
    return {"function": "builtin://slipway." + {"deploy": "deploy_all", "bake": "bake"}[_kind(step)], "inputs": inputs}

def _calls(step, services):
    """The calls that a step will make."""
    if _kind(step) in ["deploy", "bake"]:
        return [_joint_call(step, [name]) for name in _environments(step)]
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

def _services(step, environment):
    """The services of a step in an environment, dependencies first."""
    ordered = gl_run("builtin://slipway.services", {"environment": environment, "services": step.get("services", [])})["services"]
    return [name for name in ordered if name in step.get("services", ordered)]

def _deploy_together(step, environments, report):
    services = [(environment, name) for environment in environments for name in _services(step, environment)]

    def deploy_all():
        result = gl_run(**_joint_call(step, environments))
        return [result.get("failure") or result["failures"][environment].get(name) for environment, name in services]

    return report(services, deploy_all, together = True)

def _deploy(step, environment, services, version_set, report):
    """Deploys the environments in groups. A group starts when the previous one has succeeded."""
    names, size = _environments(step), step.get("parallel", _PARALLEL)
    for first in range(0, len(names), size):
        problem = _deploy_together(step, names[first:first + size], report)
        if problem != None:
            return problem
    return None

def _bake(step, environment, services, version_set, report):
    return gl_run(**_joint_call(step, _environments(step))).get("failure")

def _stacks(step, environment, services, version_set, report):
    names = _services(step, str(step["environment"]))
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
    register(_STEP + "deploy", run = _deploy, validate = _validate, action = "com.gitlab.cd.action.promote")
    register(_STEP + "bake", run = _bake, validate = _validate)
    register(_STEP + "destroy", run = _stacks, validate = _validate)
    register(_STEP + "verify", run = _stacks, validate = _validate)
    register(_STEP + "smoke", run = _smoke, validate = _validate)
    register(_STEP + "probe", run = _probe, validate = _validate)
