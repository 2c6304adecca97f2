"""The steps of `make demo-plane`. Each one shows its commands with their real output, and checks what it claims.

run.sh starts the emulator for them. `make test-plane` runs them without --assembly, on a control plane that is already installed.
"""

import argparse
import io
import json
import shutil
import sys
from pathlib import Path

from people import ADMIN, APPROVER, DEVELOPER, PIPELINE, WITH_ROLES, Person, profiles
from records import Document, Plane, show_waves
from terminal import Failure, check, excerpt, table, title, wait_for
from workspace import Workspace

INBOX = "orders"

FLOW = """\
steps:
  - {type: deploy, environment: development}
  - {type: deploy, environment: production}
"""


def bootstrap(assembly: Path) -> None:
    title("An administrator installs the control plane")
    policy = "arn:aws:iam::aws:policy/AdministratorAccess"
    output = ADMIN.slipway_output("bootstrap", "--assembly", str(assembly), "--execution-policy", policy, "--yes")
    # The plan and the progress are longer than the rest of the demo.
    excerpt(output, until="Stack ", again_from="Stack SlipwayControlPlane (", omitted="with the plan and the progress")


def grant_access(plane: Plane, stack: str, account: str, regions: dict[str, str]) -> None:
    title("The administrator gives a developer and an approver only the caller policy, and lets a pipeline write to an inbox")
    iam = ADMIN.client("iam")
    trust = policy_allowing("sts:AssumeRole", Principal={"AWS": f"arn:aws:iam::{account}:root"})
    roles = {person: iam.create_role(RoleName=person.role, AssumeRolePolicyDocument=trust)["Role"]["Arn"] for person in WITH_ROLES}
    for person in WITH_ROLES:
        iam.get_waiter("role_exists").wait(RoleName=person.role)  # The tests simulate IAM's eventual consistency.
    outputs = ADMIN.slipway_json("outputs", stack, "--direct", "--state-bucket", plane.state_bucket)[stack]
    for person in (DEVELOPER, APPROVER):
        ADMIN.request("iam", "attach_role_policy", RoleName=person.role, PolicyArn=outputs["CallerPolicyArn"])
    upload = policy_allowing("s3:PutObject", Resource=f"arn:aws:s3:::{plane.uploads_bucket}/inbox/{INBOX}/*")
    ADMIN.request("iam", "put_role_policy", RoleName=PIPELINE.role, PolicyName="inbox", PolicyDocument=upload)
    invoking = policy_allowing("lambda:InvokeFunction", Resource="arn:aws:lambda:*:*:function:OrdersService-*")
    ADMIN.request("iam", "put_role_policy", RoleName=DEVELOPER.role, PolicyName="invoke", PolicyDocument=invoking)

    title("A read-only role lets the developer do context lookups, and read the logs of the app's functions")
    ADMIN.slipway("onboard", "--reader", roles[DEVELOPER], "--log-prefix", "/aws/lambda/Orders", "--yes")

    title("The admission policy lets the developer deploy, and requires an approval for what the inbox deploys to production")
    execution_roles = ADMIN.slipway_json("policy", "show")["policy"]["rules"][0]["roles"]
    pipeline = {"inboxes": [INBOX], "stacks": ["Orders*"], "roles": execution_roles}
    rules = [
        {
            "name": "developers", "principals": [roles[DEVELOPER]], "stacks": ["*"], "roles": execution_roles,
            "commands": ["deploy", "destroy", "rollback", "refactor", "drift", "state-pull"], "options": ["*"],
        },
        {"name": "pipeline in development", **pipeline, "regions": [regions["development"]]},
        {"name": "pipeline in production", **pipeline, "regions": [regions["production"]], "approval": {"by": [roles[APPROVER]]}},
    ]
    policy = '{"version": 1, "rules": [\n' + ",\n".join(f"  {json.dumps(rule)}" for rule in rules) + "\n]}"
    Path("policy.json").write_text(policy)
    print(f"This is policy.json:\n{policy}")
    output = ADMIN.slipway_output("policy", "put", "policy.json", "--yes")
    excerpt(output, until="", again_from="Stored ", omitted="with the differences from the policy of bootstrap")


def policy_allowing(action: str, **fields: object) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, **fields}]})


def deploy() -> str:
    """Returns the ID of the run."""
    title("The developer deploys examples/orders: a table, a queue, and a function between them")
    DEVELOPER.slipway("deploy", "--all", "--yes")
    run = latest_run()
    check("the control plane has verified who the developer is.", run["audit"]["principal"], user_id(DEVELOPER))
    return str(run["runId"])


def latest_run() -> Document:
    run: Document = DEVELOPER.slipway_json("runs", "show", DEVELOPER.slipway_json("runs", "list", "--limit", "1")[0]["runId"])
    return run


def user_id(person: Person) -> str:
    return str(person.client("sts").get_caller_identity()["UserId"])


def place_order(queue: str) -> None:
    title("An order goes through the queue and the function into the table")
    order = "3 anchors"
    message = ADMIN.request("sqs", "send_message", QueueUrl=queue, MessageBody=order)
    orders = next(name for name in ADMIN.client("dynamodb").list_tables()["TableNames"] if name.startswith("OrdersData-"))
    item = {"TableName": orders, "Key": {"id": {"S": message["MessageId"]}}}
    wait_for("the order in the table", lambda: ADMIN.client("dynamodb").get_item(**item).get("Item"))
    stored = ADMIN.request("dynamodb", "get_item", **item)["Item"]
    print(json.dumps(stored))
    check("the order is in the table.", stored["order"], {"S": order})
    check("the developer has no access to the table.", DEVELOPER.error_of("dynamodb", "get_item", **item), "AccessDeniedException")


def call_function() -> None:
    title("The developer calls the function with their own role")
    DEVELOPER.slipway("invoke", "OrdersService/Worker", "--payload", '{"Records": []}')


def read_logs() -> None:
    title("The developer reads the function's log, which Slipway gets under the read-only role")
    output = DEVELOPER.slipway_output("logs", "OrdersService")
    print(output, end="")
    check("the log has the function's invocation.", "[OrdersService/Worker]" in output, True)
    own = DEVELOPER.error_of("logs", "filter_log_events", logGroupName="/aws/lambda/OrdersService")
    check("the developer's own role may not read logs.", own, "AccessDeniedException")


def inspect(plane: Plane, run: str) -> None:
    title("Step Functions has recorded that deploy: an execution for the run, and one for each stack")
    executions = plane.executions(run)
    table(("EXECUTION", "STATUS"), [(one["name"], one["status"]) for one in executions])
    print("\nAn execution works in waves. Each wave is a Map state, whose items run in parallel.")
    print("A resource that waits only for one other resource has no item, because the same Lambda invocation continues with it.")
    items = [item for execution in executions for item in show_waves(execution)]
    in_waves = {(item["wave"], item["logicalId"]) for item in items if item["kind"] == "resource"}

    title("DynamoDB has the events of the run, and those of each stack")
    children = [event["childRun"] for event in plane.show_events(run) if event["type"] == "STACK_STARTED"]
    events = [event for child in children for event in plane.show_events(child)]
    started = {(event["wave"], event["logicalId"]) for event in events if event["type"] == "RESOURCE_STARTED"}
    created = [event for event in events if event["type"] == "RESOURCE_SUCCEEDED" and event["action"] == "create"]
    check("the events report seven new resources.", len(created), 7)
    check("Step Functions and DynamoDB have the same waves.", {wave for wave, _ in in_waves}, {wave for wave, _ in started})
    check("each resource of a wave has an event.", in_waves - started, set())


def upload_with_flow(plane: Plane, regions: dict[str, str]) -> str:
    """Returns the archive's object version."""
    title("A pipeline uploads a change to the inbox, with a flow that deploys development and then production")
    PIPELINE.slipway("synth", "-c", "visibility=90", "--quiet")
    files = {
        "slipway.json": '{"version": 1, "flow": "flow.yaml", "environments": "environments.yaml", "message": "Give slow orders more time"}\n',
        "flow.yaml": FLOW,
        "environments.yaml": "".join(f"{name}: {{region: {region}}}\n" for name, region in regions.items()),
    }
    for name, text in files.items():
        Path("cdk.out", name).write_text(text)
        print(f"This is cdk.out/{name}:\n{text}")
    archive = Path(shutil.make_archive("app", "zip", "cdk.out")).read_bytes()
    return str(PIPELINE.request("s3", "put_object", Bucket=plane.uploads_bucket, Key=f"inbox/{INBOX}/app.zip", Body=archive)["VersionId"])


def roll_out(version: str, queue: str) -> None:
    title("EventBridge turns the upload into a rollout, which deploys development and waits for production's approval")
    DEVELOPER.slipway("runs", "watch", "--object-version", version, "--until-approval")
    runs = DEVELOPER.slipway_json("runs", "list")
    rollout = next(run["audit"]["startedRollout"] for run in runs if "startedRollout" in run.get("audit", {}))
    waiting = next(run["runId"] for run in runs if run.get("waiting", {}).get("for") == "approval")
    check("the board shows that only development runs the upload.", show_board(rollout), ["development"])

    title("The developer may not approve production")
    DEVELOPER.slipway("runs", "approve", waiting, "--yes", exit_code=1)
    check("the queue's visibility timeout is still 60 seconds in production.", visibility_of(queue), 60)

    title("The approver reviews the plan and approves it, and the board follows")
    APPROVER.slipway("runs", "approve", waiting, "--yes")
    APPROVER.slipway("runs", "watch", rollout)
    check("the board shows that both environments run the upload.", show_board(rollout), ["development", "production"])
    check("the queue's visibility timeout is now 90 seconds in production.", visibility_of(queue), 90)

    audit = APPROVER.slipway_json("runs", "show", waiting)["audit"]
    origin = (audit["principal"], audit["uploader"]["version"], audit["rollout"])
    check("the audit record names the inbox, the upload and the rollout.", origin, (f"inbox/{INBOX}", version, rollout))
    check("it also names the approver.", [review["principal"] for review in audit["reviews"]], [user_id(APPROVER)])


def show_board(rollout: str) -> list[str]:
    """Shows the board, and returns the environments that run a rollout's version. Without a commit, a cell begins with that ID."""
    output = DEVELOPER.slipway_output("rollout", "list")
    print(output, end="")
    start = output.index("\nOrdersData, OrdersService") + 1
    header = output[output.rindex("\nSTACKS", 0, start) + 1:].splitlines()[0]
    row = output[start:].splitlines()[0]
    return [name for name in header.split()[1:] if row[header.index(name):].startswith(rollout)]


def visibility_of(queue: str) -> int:
    response = ADMIN.client("sqs").get_queue_attributes(QueueUrl=queue, AttributeNames=["VisibilityTimeout"])
    return int(response["Attributes"]["VisibilityTimeout"])


def fail_and_roll_back(plane: Plane, queue: str) -> None:
    title("A deploy adds a dead-letter queue, fails to give the queue a name that is taken, and is rolled back")
    ADMIN.request("sqs", "create_queue", QueueName="orders")
    before = queues()
    print("The planner would find this conflict before any change, so the developer turns that check off.")
    change = ("-c", "visibility=90", "-c", "deadLetters=true", "-c", "queueName=orders")
    DEVELOPER.slipway("deploy", "OrdersService", *change, "--force-stateful-recreation", "--disable-validation", "--yes", exit_code=1)

    title("The execution says why it has failed, and its waves show the rollback")
    executions = plane.executions(latest_run()["runId"])
    failed = ADMIN.request("stepfunctions", "describe_execution", executionArn=executions[0]["executionArn"])
    for field in ("status", "error", "cause"):
        print(f"{field}: {failed.get(field)}")
    items = show_waves(executions[-1])
    check("the execution has failed.", (failed["status"], failed.get("error")), ("FAILED", "Slipway.RunFailed"))
    check("its cause names the stack and the resource.", failed["cause"].startswith("failed: stack OrdersService, resource Incoming"), True)
    dead_letters = [item["action"] for item in items if item["logicalId"].startswith("Failed")]
    check("the rollback has deleted the new dead-letter queue.", dead_letters, ["create", "delete"])
    check("the account has the same queues as before.", queues(), before)
    check("the app's queue is unchanged.", visibility_of(queue), 90)


def revert(queue: str, stack: str) -> None:
    title("The upload turns out to be faulty, and the developer reverts it without the app")
    DEVELOPER.slipway("revert", stack, "--yes")
    check("the queue's visibility timeout is 60 seconds again.", visibility_of(queue), 60)

    title("The revert holds the stack, so the next deploy can't bring the fault back without consent")
    DEVELOPER.slipway("deploy", "OrdersService", "-c", "visibility=90", "--yes", exit_code=1)
    check("the queue's visibility timeout is still 60 seconds.", visibility_of(queue), 60)


def queues() -> set[str]:
    return set(ADMIN.client("sqs").list_queues()["QueueUrls"])


def summarize(installed: bool) -> None:
    title("All checks have passed. This is what the demo has shown")
    shown = [
        "A developer deployed two stacks without any permission on their resources, and the app stored an order.",
        "The developer read the function's log under a role that can only read.",
        "Step Functions ran that deploy in waves of Lambda functions, and DynamoDB recorded its events.",
        "A pipeline's one upload to S3 deployed development, and then production once the right person had approved that.",
        "A deploy failed and was rolled back, and its execution named the cause.",
        "One command reverted a deploy, and the next deploy could not bring it back by accident.",
    ]
    if installed:
        shown.insert(0, "An administrator installed the control plane with one command, and without CloudFormation.")
    print(*(f"- {sentence}" for sentence in shown), sep="\n")
    print("\nThe template, the functions and the state machines were the real ones. Only AWS was emulated.")


def invite(workspace: Workspace) -> None:
    title("The control plane keeps running until you press Ctrl-C, which deletes everything")
    print("In another terminal, replace your AWS settings with those of the emulator:\n")
    print(f"  . {workspace.write_shell_script(DEVELOPER.profile)}\n")
    print("That script puts slipway on the PATH, and sets these variables:\n")
    for name, value in (workspace.settings() | {"AWS_PROFILE": DEVELOPER.profile}).items():
        print(f"  {name}={value}")
    print()
    table(("PROFILE", "PERMISSIONS"), [
        (ADMIN.profile, "It administers the account and the admission policy."),
        (DEVELOPER.profile, "It has the caller policy, may deploy any stack, and can do lookups and read the example's logs."),
        (APPROVER.profile, f"It has the caller policy, and approves what the inbox {INBOX} deploys to production."),
        (PIPELINE.profile, f"It may only upload to the inbox {INBOX}."),
    ])
    print(f"\nThen deploy your own CDK app in its directory, or edit the copy of the example in {workspace.app}:\n")
    print("  slipway deploy --all\n  slipway console --allow-actions")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--endpoint", required=True, help="the URL of the emulator's bridge")
    parser.add_argument("--slipway", type=Path, required=True, help="the command line")
    parser.add_argument("--packages", type=Path, required=True, help="the node_modules of examples/orders")
    parser.add_argument("--home", type=Path, required=True, help="a directory that the demo may fill")
    parser.add_argument("--assembly", type=Path, help="install the control plane from this cloud assembly")
    parser.add_argument("--account", default="111122223333")
    parser.add_argument("--region", default="eu-west-1")
    parser.add_argument("--plane", default="slipway", help="the name of the control plane")
    parser.add_argument("--stack", default="SlipwayControlPlane", help="the name of the control plane's stack")
    parser.add_argument("--keep", action="store_true", help="end by saying how to use the control plane")
    return parser.parse_args()


def main() -> None:
    arguments = parse_arguments()
    workspace = Workspace(arguments.home, arguments.endpoint, arguments.region, arguments.plane)
    workspace.enter(arguments.slipway, arguments.packages, profiles(arguments.account))
    print("\nA line with $ is a command, and a line with > is a request to AWS. Each begins with the AWS profile that it uses.")
    print("Everything runs on this machine, so the links to AWS's console lead nowhere.")
    if arguments.assembly:
        bootstrap(arguments.assembly)
    plane = Plane.find(arguments.plane)
    # The demo has one account, so its environments are two regions. The developer's deploys go to production's.
    regions = {"development": "eu-north-1", "production": arguments.region}
    grant_access(plane, arguments.stack, arguments.account, regions)
    run = deploy()
    queue = DEVELOPER.slipway_json("outputs", "OrdersService")["OrdersService"]["QueueUrl"]
    place_order(queue)
    inspect(plane, run)
    call_function()
    read_logs()
    roll_out(upload_with_flow(plane, regions), queue)
    fail_and_roll_back(plane, queue)
    revert(queue, f"{arguments.account}/{arguments.region}/OrdersService")
    summarize(installed=bool(arguments.assembly))
    if arguments.keep:
        invite(workspace)


if __name__ == "__main__":
    # The commands write to the same file, so the demo's own lines must not wait in a buffer.
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    try:
        main()
    except Failure as failure:
        sys.exit(f"\nThe demo has failed. {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
