"""Reads what a control plane has recorded in AWS: its executions in Step Functions, and its events in DynamoDB."""

import json
from dataclasses import dataclass
from typing import Any

from people import ADMIN, DEVELOPER
from terminal import table, wait_for

Document = dict[str, Any]


@dataclass(frozen=True)
class Plane:
    """The resources of an installed control plane."""

    state_machine: str
    table: str
    uploads_bucket: str
    state_bucket: str

    @staticmethod
    def find(name: str) -> "Plane":
        parameter = ADMIN.client("ssm").get_parameter(Name=f"/{name}/control-plane")
        found = json.loads(parameter["Parameter"]["Value"])
        return Plane(found["stateMachineArn"], found["table"], found["uploadsBucket"], found["stateBucket"])

    def executions(self, run: str) -> list[Document]:
        """Waits until a run's executions have ended, and returns them in order: its own, and those that it has started for its stacks."""

        def ended() -> list[Document] | None:
            machines = ADMIN.client("stepfunctions")
            listed = machines.get_paginator("list_executions").paginate(stateMachineArn=self.state_machine).search("executions")
            every = [machines.describe_execution(executionArn=one["executionArn"]) for one in listed]
            own = {one["executionArn"] for one in every if one["name"].endswith(run)}
            found = [one for one in every if one["executionArn"] in own or started_by(one) in own]
            if any(one["status"] == "RUNNING" for one in found):
                return None
            return sorted(found, key=lambda one: one["startDate"])

        return wait_for(f"the end of the executions of run {run}", ended)

    def show_events(self, run: str) -> list[Document]:
        """Queries the events of a run with the developer's credentials, prints them in the order of their time, and returns them."""
        print()
        response = DEVELOPER.request(
            "dynamodb", "query", TableName=self.table, KeyConditionExpression="pk = :run AND begins_with(sk, :event)",
            ExpressionAttributeValues={":run": {"S": f"run#{run}"}, ":event": {"S": "event#"}},
        )
        events: list[Document] = [json.loads(item["body"]["S"]) for item in response["Items"]]
        events.sort(key=time_of)
        table(("TIME", "EVENT", "ACTION", "RESOURCE", "DETAIL"), [
            (time_of(event)[:12], event["type"], event.get("action", ""), event.get("logicalId", ""), detail_of(event)) for event in events
        ])
        return events


def started_by(execution: Document) -> object:
    return json.loads(execution["input"]).get("AWS_STEP_FUNCTIONS_STARTED_BY_EXECUTION_ID")


def time_of(event: Document) -> str:
    """Returns an event's time of day with nine decimal places, so that it can be sorted. The stored form has no trailing zeros."""
    seconds, _, fraction = event["time"].partition("T")[2].removesuffix("Z").partition(".")
    return f"{seconds}.{fraction:0<9}"


def detail_of(event: Document) -> str:
    if "childRun" in event:
        return f"run {event['childRun']}"
    if event["type"] == "WAVE_STARTED":
        return f"wave {event['wave']}"
    return str(event.get("error", {}).get("code") or event.get("result", ""))


def show_waves(execution: Document) -> list[Document]:
    """Prints the waves in an execution's history, and returns their items. Each wave is one pass through the Map state "Run wave"."""
    print()
    history = ADMIN.request("stepfunctions", "get_execution_history", executionArn=execution["executionArn"], maxResults=1000)
    entered = [event["stateEnteredEventDetails"] for event in history["events"] if "stateEnteredEventDetails" in event]
    waves = [json.loads(state["input"]) for state in entered if state["name"] == "Run wave"]
    items = [item | {"wave": wave["wave"]} for wave in waves for item in wave["items"]]
    table(("WAVE", "ACTION", "TYPE", "ID"), [(str(item["wave"]), item["action"], item["type"], item["logicalId"]) for item in items])
    return items
