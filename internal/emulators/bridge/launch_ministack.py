"""Starts MiniStack with its executor of custom runtimes (Go binaries) replaced by the bridge.

The bridge's address is in SLIPWAY_BRIDGE; without it MiniStack's own executor stays. This script patches
and calls MiniStack's internals. It checks them first, and does not start MiniStack if one is missing or has other parameters.
"""

import base64
import gc
import hashlib
import importlib
import importlib.metadata
import inspect
import json
import os
import re
import sys
import urllib.error
import urllib.request
from contextvars import ContextVar
from typing import Any

import environment
import uvicorn

# The module, name and expected parameters of each MiniStack function that this script calls or replaces.
EXPECTED = [
    ("ministack.services.lambda_svc", "_execute_function_provided_warm", ["func", "event", "request_id"]),
    ("ministack.services.lambda_svc", "_execute_function_provided", ["func", "event", "request_id"]),
    ("ministack.services.lambda_svc", "_runtime_env_vars", ["config"]),
    ("ministack.services.lambda_svc", "_throttle_response", ["reason_code", "msg", "retry_after"]),
    ("ministack.core.lambda_runtime", "execution_credentials", ["config"]),
    ("ministack.core.lambda_runtime", "reset", []),
    ("ministack.core.lambda_runtime", "Worker._spawn", ["self"]),
    ("ministack.services.ecr", "_get_authorization_token", ["data"]),
    ("ministack.services.ecr", "_select_registry_request_scope", ["name", "headers", "query_params"]),
    ("ministack.services.stepfunctions", "_execute_task", ["state_def", "raw_input", "execution", "ctx"]),
    ("ministack.services.cloudformation.provisioners", "_nested_stack_lookup_name", ["physical_id_or_arn"]),
    ("ministack.services.cloudformation.handlers", "_describe_stack_resources", ["params"]),
    ("ministack.services.cloudformation.provisioners", "_provision_resource", ["resource_type", "logical_id", "props", "stack_name"]),
    ("ministack.services.cloudformation.provisioners", "_update_resource",
     ["resource_type", "physical_id", "old_props", "new_props", "stack_name", "logical_id", "old_attrs"]),
    ("ministack.services.cloudformation.provisioners", "_delete_resource", ["resource_type", "physical_id", "props", "stack_name", "logical_id"]),
    ("ministack.services.cloudformation.provisioners", "_import_resource", ["resource_type", "identifier"]),
    ("ministack.services.cloudformation.helpers", "_resolve_document", ["params", "body_key", "url_key", "label"]),
    ("ministack.services.cloudformation.custom_resource", "invoke_custom_resource",
     ["request_type", "logical_id", "props", "stack_name", "stack_id", "resource_type", "physical_id", "old_props"]),
    ("ministack.services.documentdb", "_cluster_xml", ["c"]),
    ("ministack.services.documentdb", "_instance_xml", ["i"]),
    ("ministack.services.glue", "_create_job", ["data"]),
    ("ministack.services.glue", "_arn", ["resource_type", "name"]),
    ("ministack.services.cloudwatch", "_validate_alarm_tag_arn", ["arn", "is_json", "is_cbor"]),
    ("ministack.services.s3", "region_mismatch_error", ["method", "bucket", "key", "headers", "query_params", "signed", "home"]),
    ("ministack.services.s3", "_error", ["code", "message", "status", "resource", "extra", "headers"]),
    ("ministack.services.s3", "_fire_s3_event",
     ["bucket_name", "key", "event_name", "size", "etag", "deletion_type", "restore_event_data", "version_id", "sequencer", "object_extra", "record_extra"]),
    ("ministack.services.eventbridge", "_dispatch_event", ["event", "view"]),
    ("ministack.app", "main", []),
    ("hypercorn.asyncio", "serve", ["app", "config", "shutdown_trigger", "mode"]),
]

# The module and name of each of MiniStack's delays that this script shortens.
DELAYS = [
    ("ministack.services.lambda_svc", "_LAMBDA_STATE_TRANSITION_DELAY"),
    ("ministack.services.dynamodb", "_TTL_CHANGE_INTERVAL"),
]

# The longest that Lambda lets a function run, and time for a process to start, in seconds.
PATIENCE = 900 + 60

# Every account has these commercial regions. The others are opt-in regions.
DEFAULT_REGIONS = re.compile(r"us-(east|west)-[12]|eu-west-[123]|(ap-south|ca-central|eu-central|eu-north|sa-east)-1|ap-northeast-[123]|ap-southeast-[12]")


def check():
    """Exits if the internals of MiniStack are not as expected."""
    wrong = []
    for module, name, parameters in EXPECTED:
        try:
            found = importlib.import_module(module)
            for part in name.split("."):
                found = getattr(found, part)
            has = list(inspect.signature(found).parameters)
            if has != parameters:
                wrong.append(f"{module}.{name} takes {has}, expected {parameters}")
        except (ImportError, AttributeError) as e:
            wrong.append(f"{module}.{name}: {e}")
    for module, name in DELAYS:
        if not isinstance(getattr(importlib.import_module(module), name, None), (int, float)):
            wrong.append(f"{module}.{name} is not a number")
    if wrong:
        version = importlib.metadata.version("ministack")
        sys.exit(f"ministack {version} is not what internal/emulators/bridge/launch_ministack.py was written for:\n  " + "\n  ".join(wrong))


def executor(bridge, services):
    """Returns the function that runs a function's code in the bridge."""
    from ministack.core.lambda_runtime import execution_credentials

    def post(method, path, body):
        request = urllib.request.Request(bridge + path, data=body, method=method)
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return json.load(answer)

    def execute(func, event, request_id):
        config = func.get("config") or func
        code = func.get("code_zip")
        if not code:
            return failure("Runtime.InvalidEntrypoint", "the function has no code")
        order = json.dumps({
            "function": {
                "name": config.get("FunctionName", ""),
                "arn": config.get("FunctionArn", ""),
                "version": config.get("Version") or "$LATEST",
                "handler": config.get("Handler") or "",
                "memory": int(config.get("MemorySize") or 128),
                "timeout": int(config.get("Timeout") or 3),
                "environment": {**execution_credentials(config), **services._runtime_env_vars(config)},
                "code": hashlib.sha256(code).hexdigest(),
            },
            "requestId": request_id,
            "payload": event,
        }).encode()
        try:
            try:
                answer = post("POST", "/bridge/invoke", order)
            except urllib.error.HTTPError as e:
                if e.code != 428:
                    raise
                post("PUT", "/bridge/code", code)
                answer = post("POST", "/bridge/invoke", order)
        except urllib.error.HTTPError as e:
            if e.code == 429:
                return services._throttle_response(reason_code="ConcurrentInvocationLimitExceeded", msg="Rate Exceeded.")
            return failure("Runtime.Unknown", f"the bridge answers {e.code}")
        except OSError as e:
            return failure("Runtime.Unknown", f"the bridge does not answer: {e}")
        result = {"log": answer.get("log", "")}
        try:
            result["body"] = json.loads(answer["payload"])
        except ValueError:
            result["body"], result["raw_payload"] = answer["payload"], True
        if answer.get("functionError"):
            result["error"], result["function_error"] = True, answer["functionError"]
        return result

    return execute


def failure(kind, message):
    return {"body": {"errorType": kind, "errorMessage": message}, "error": True}


def registry_at(address: str) -> None:
    """Makes ECR return MiniStack's own address as the registry, instead of an AWS host.

    MiniStack reads the account and the region of a registry request from that host, so the password carries the host instead.
    """
    ecr = vars(importlib.import_module("ministack.services.ecr"))
    respond, select = ecr["json_response"], ecr["_select_registry_request_scope"]

    def answer(data: dict[str, list[dict[str, str]]], *more: object) -> object:
        for access in data.get("authorizationData", []):
            host = access["proxyEndpoint"].removeprefix("https://")
            access["authorizationToken"] = base64.b64encode(f"AWS:{host}".encode()).decode()
            access["proxyEndpoint"] = address
        return respond(data, *more)

    def select_by_password(name: str, headers: dict[str, str], query_params: object) -> object:
        scheme, _, token = headers.get("authorization", "").partition(" ")
        if scheme == "Basic":
            headers = {**headers, "host": base64.b64decode(token).decode().partition(":")[2]}
        return select(name, headers, query_params)

    ecr["json_response"], ecr["_select_registry_request_scope"] = answer, select_by_password


def heed_timeout_paths(machines: Any) -> None:
    """Gives a task the timeout that its TimeoutSecondsPath names: MiniStack would wait for a day."""
    theirs = machines._execute_task

    def execute(state_def: dict[str, Any], raw_input: Any, execution: Any, ctx: Any) -> Any:
        if path := state_def.get("TimeoutSecondsPath"):
            seconds = raw_input
            for member in path.split(".")[1:]:
                seconds = seconds[member]
            state_def = {**state_def, "TimeoutSeconds": seconds}
        return theirs(state_def, raw_input, execution, ctx)

    machines._execute_task = execute


def import_nested_stacks(service: Any, provisioners: Any) -> None:
    """Lets a change set import a stack as a nested one, which MiniStack lacks. AWS rejects a stack whose last operation was an import."""

    def adopt(identifier: dict[str, str]) -> tuple[str, dict[str, str]]:
        stack = service._stacks[provisioners._nested_stack_lookup_name(identifier["StackId"])]
        if stack["StackStatus"] not in ("CREATE_COMPLETE", "UPDATE_COMPLETE", "UPDATE_ROLLBACK_COMPLETE"):
            raise ValueError(f"Stack {stack['StackId']} is not in an importable status")
        return stack["StackId"], {"Outputs." + o["OutputKey"]: o["OutputValue"] for o in stack["Outputs"]}

    provisioners._RESOURCE_HANDLERS["AWS::CloudFormation::Stack"]["import"] = adopt


def find_owners(service: Any, handlers: Any) -> None:
    """Lets DescribeStackResources find a stack by the PhysicalResourceId of a resource: MiniStack wants its name."""

    def describe(params: dict[str, Any]) -> Any:
        wanted = handlers._p(params, "PhysicalResourceId")
        for name, stack in service._stacks.items():
            ids = [r.get("PhysicalResourceId") for r in stack["_resources"].values()]
            if wanted and wanted in ids and stack["StackStatus"] != "DELETE_COMPLETE":
                params = {"StackName": [name]}
        return handlers._describe_stack_resources(params)

    handlers._ACTION_HANDLERS["DescribeStackResources"] = describe


def trim_documentdb_values(service: Any) -> None:
    """Removes the line breaks that MiniStack writes around some values of DocumentDB's clusters and instances.

    The Go SDK can't parse such a boolean. RDS lists these resources too, so one of them would break every list of databases.
    """
    cluster, instance = service._cluster_xml, service._instance_xml
    padding = re.compile(r"\s*\n\s*")
    service._cluster_xml = lambda c: padding.sub("", cluster(c))
    service._instance_xml = lambda i: padding.sub("", instance(i))


def tag_new_jobs(glue: Any) -> None:
    """Lets GetTags return the tags that a job was created with. MiniStack returns only those that were added later."""
    theirs = glue._create_job

    def create(data: dict[str, Any]) -> Any:
        response = theirs(data)
        if response[0] == 200:
            glue._tags[glue._arn("job", data["Name"])] = dict(data.get("Tags") or {})
        return response

    glue._create_job = create


def tag_dashboards(cloudwatch: Any) -> None:
    """Accepts the tagging calls for dashboards in the accounts of organization.go, which demand tags. MiniStack tags only alarms."""
    theirs = cloudwatch._validate_alarm_tag_arn

    def validate(arn: str, is_json: bool = False, is_cbor: bool = False) -> Any:
        return None if re.search(r":7777\d{8}:dashboard/", arn) else theirs(arn, is_json, is_cbor)

    cloudwatch._validate_alarm_tag_arn = validate


def reject_opt_in_redirects(s3: Any) -> None:
    """Reports the wrong region with 400 where an opt-in region is involved, as S3 does (aws/aws-cli#9113). MiniStack always sends 301."""
    theirs = s3.region_mismatch_error

    def mismatch(method: str, bucket: str, key: str, headers: Any, query_params: Any, signed: str, home: str) -> Any:
        if all(DEFAULT_REGIONS.fullmatch(r) or r.startswith(("cn-", "us-gov-")) for r in (signed, home)):
            return theirs(method, bucket, key, headers, query_params, signed, home)
        message = f"The {home} location constraint is incompatible for the region specific endpoint this request was sent to."
        status, sent, body = s3._error("IllegalLocationConstraintException", message, 400, headers={"x-amz-bucket-region": home})
        return status, sent, b"" if method == "HEAD" else body

    s3.region_mismatch_error = mismatch


def name_versions_in_events(s3: Any, eventbridge: Any) -> None:
    """Adds the object's version to the events that S3 sends to EventBridge. MiniStack has it only in its other notifications."""
    fire, dispatch = s3._fire_s3_event, eventbridge._dispatch_event
    version: ContextVar[str | None] = ContextVar("version", default=None)

    def fire_with_version(*arguments: Any, **named: Any) -> None:
        token = version.set(inspect.signature(fire).bind(*arguments, **named).arguments.get("version_id"))
        try:
            fire(*arguments, **named)
        finally:
            version.reset(token)

    def dispatch_with_version(event: dict[str, Any], view: Any = None) -> Any:
        if version.get() and event["Source"] == "aws.s3":
            detail = json.loads(event["Detail"])
            detail["object"]["version-id"] = version.get()
            event = {**event, "Detail": json.dumps(detail)}
        return dispatch(event, view)

    s3._fire_s3_event, eventbridge._dispatch_event = fire_with_version, dispatch_with_version


def serve_with_uvicorn() -> None:
    """Replaces MiniStack's HTTP server. Hypercorn parses HTTP in Python, which takes more time than MiniStack's services do."""

    async def serve(app: Any, config: Any) -> None:
        host, _, port = config.bind[0].rpartition(":")
        settings = uvicorn.Config(
            app, host, int(port), http="httptools", ws="none", lifespan="on", interface="asgi3", log_config=None, access_log=False,
            proxy_headers=False, server_header=False, date_header=False, reset_contextvars=True,
            timeout_keep_alive=int(config.keep_alive_timeout), timeout_graceful_shutdown=int(config.graceful_timeout),
        )
        await uvicorn.Server(settings).serve()

    vars(importlib.import_module("hypercorn.asyncio"))["serve"] = serve


def main():
    # The API models are millions of objects that stay. With its default thresholds, the collector scans them again and again.
    gc.set_threshold(100_000, 20, 100)
    # With these, MiniStack would start a container for every database, cache and task, and connect to it.
    sys.modules.update(dict.fromkeys(("docker", "psycopg2", "pymysql")))
    check()
    serve_with_uvicorn()
    stacks = "ministack.services.cloudformation"
    import_nested_stacks(importlib.import_module(stacks), importlib.import_module(stacks + ".provisioners"))
    find_owners(importlib.import_module(stacks), importlib.import_module(stacks + ".handlers"))
    if journal := os.environ.get("SLIPWAY_TEST_MIGRATIONS"):
        import migrations
        migrations.extend(journal)
    heed_timeout_paths(importlib.import_module("ministack.services.stepfunctions"))
    trim_documentdb_values(importlib.import_module("ministack.services.documentdb"))
    tag_new_jobs(importlib.import_module("ministack.services.glue"))
    tag_dashboards(importlib.import_module("ministack.services.cloudwatch"))
    reject_opt_in_redirects(importlib.import_module("ministack.services.s3"))
    name_versions_in_events(importlib.import_module("ministack.services.s3"), importlib.import_module("ministack.services.eventbridge"))
    registry_at("http://127.0.0.1:" + os.environ["GATEWAY_PORT"])
    services = importlib.import_module("ministack.services.lambda_svc")
    # MiniStack keeps every new and every changed function pending for half a second; the suites make hundreds.
    services._LAMBDA_STATE_TRANSITION_DELAY = float(os.environ.get("SLIPWAY_LAMBDA_PENDING_SECONDS", "0.05"))
    # Like DynamoDB, MiniStack rejects a change of a table's TTL for an hour after the previous one. The suites can't wait that long.
    vars(importlib.import_module("ministack.services.dynamodb"))["_TTL_CHANGE_INTERVAL"] = 0
    bridge = os.environ.get("SLIPWAY_BRIDGE")
    if bridge:
        run = executor(bridge.rstrip("/"), services)
        services._execute_function_provided_warm = run
        services._execute_function_provided = run
        # Functions of other runtimes run in processes of MiniStack's own. What they call goes through the bridge, too.
        os.environ["AWS_ENDPOINT_URL"] = bridge
        environment.provide(importlib.import_module("ministack.core.lambda_runtime").Worker)
    server = importlib.import_module("ministack.app")
    if os.environ.get("SLIPWAY_TEST_VIOLATIONS"):
        import constraints
        server.app = constraints.checked_asgi(server.app)
    try:
        return server.main()
    finally:
        # MiniStack would leave the processes of Python and Node.js functions running.
        importlib.import_module("ministack.core.lambda_runtime").reset()


if __name__ == "__main__":
    sys.exit(main())
