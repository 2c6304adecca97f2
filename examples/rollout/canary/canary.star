# Moves the traffic of services to a new version, a share at a time. It knows the contract of drivers and nothing else of Slipway.
# What moves the traffic is the function "traffic": {environment, service, version, weight} → {healthy}.

_OPEN = "com.example.canary.deploy"
_PROMOTE = "com.example.canary.promote"

def _failure(code, message):
    return failure("com.example.canary.reason." + code, message)

def _version(version_set, name):
    for service in version_set["services"]:
        if service["name"] == name:
            return service["artifacts"][0]["version"]
    return None

def _validate(steps):
    """In each environment a service is opened once, and then promoted by rising weights up to 100."""
    reached = {}
    for entry in steps:
        step = entry["step"]
        if entry["environment"] == None or type(step.get("weights")) != "dict":
            return _failure("step_invalid", "a canary step needs an environment, and weights by service")
        for name, weight in step["weights"].items():
            what = "%s in %s" % (name, step["environment"])
            if name not in entry["services"] or _version(entry["version_set"], name) == None:
                return _failure("service_unknown", "%s is no service with a version" % what)
            if (step["type"] == _PROMOTE) != (what in reached):
                return _failure("order_invalid", "%s needs one deploy, and promotions after it" % what)
            if type(weight) != "int" or weight <= reached.get(what, -1) or weight > 100:
                return _failure("weight_invalid", "%s can't go to %s: weights rise, up to 100" % (what, weight))
            reached[what] = weight
    for what, weight in reached.items():
        if weight != 100:
            return _failure("incomplete", "%s ends at a weight of %d" % (what, weight))
    return None

def _shift(step, environment, services, version_set, report):
    def set_weight(name, weight):
        return gl_run("traffic", {"environment": step["environment"], "service": name, "version": _version(version_set, name), "weight": weight})

    def shift(name):
        weight = step["weights"][name]
        if set_weight(name, weight)["healthy"]:
            return None
        set_weight(name, 0)
        return _failure("unhealthy", "%s was unhealthy at a weight of %d, and gets no traffic now" % (name, weight))

    return report(step["weights"], shift)

def deploy():
    register(_OPEN, run = _shift, validate = _validate)
    register(_PROMOTE, run = _shift, validate = _validate, action = "com.gitlab.cd.action.promote")
