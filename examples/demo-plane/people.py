"""The people of the demo. Each has an AWS profile, with which they run the command line and call AWS."""

import json
import os
import shlex
import subprocess
from dataclasses import dataclass
from functools import cache
from typing import Any

import boto3
from botocore.exceptions import ClientError
from terminal import TIMEOUT, Failure


@dataclass(frozen=True)
class Person:
    profile: str
    # The name of the person's role sessions, and their user name.
    name: str

    @property
    def role(self) -> str:
        return f"demo-{self.profile}"

    def slipway(self, *arguments: str, exit_code: int = 0) -> None:
        """Shows a command, and runs it."""
        self._show(arguments)
        self._run(arguments, exit_code)

    def slipway_output(self, *arguments: str) -> str:
        """Shows a command, runs it, and returns its output with its progress messages."""
        self._show(arguments)
        return self._run(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def slipway_json(self, *arguments: str) -> Any:
        """Runs a command without showing it, and returns its JSON output."""
        return json.loads(self._run((*arguments, "--json"), stdout=subprocess.PIPE, stderr=subprocess.PIPE))

    def _show(self, arguments: tuple[str, ...]) -> None:
        print(f"{self.profile}$ slipway {shlex.join(arguments)}")

    def _run(self, arguments: tuple[str, ...], exit_code: int = 0, stdout: int | None = None, stderr: int | None = None) -> str:
        command = ["slipway", *arguments]
        environment = {**os.environ, "AWS_PROFILE": self.profile, "USER": self.name}
        with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, encoding="utf-8") as process:
            try:
                output, errors = process.communicate(timeout=TIMEOUT)
            finally:
                stop(process)
        if process.returncode != exit_code:
            raise Failure(f"{shlex.join(command)} has exited with {process.returncode}, and not with {exit_code}.\n{output or ''}{errors or ''}")
        return output

    def client(self, service: str) -> Any:
        """Returns a client of boto3, for the requests that the demo does not show."""
        return client(self.profile, service)

    def request(self, service: str, operation: str, **parameters: object) -> Any:
        """Shows a request to AWS, and sends it. The demo uses boto3, so that it does not need the AWS CLI."""
        shown = (f"{key}=<{len(value)} bytes>" if isinstance(value, bytes) else f"{key}={value!r}" for key, value in parameters.items())
        print(f"{self.profile}> {service}.{operation}({', '.join(shown)})")
        return getattr(self.client(service), operation)(**parameters)

    def error_of(self, service: str, operation: str, **parameters: object) -> str | None:
        """Shows a request that should fail, sends it, and returns its error code."""
        try:
            self.request(service, operation, **parameters)
        except ClientError as error:
            print(error)
            return str(error.response["Error"]["Code"])
        return None


ADMIN = Person("admin", "root")
DEVELOPER = Person("developer", "ann")
APPROVER = Person("approver", "olivia")
PIPELINE = Person("pipeline", "build")

# These people assume a role. The administrator has the account's own credentials.
WITH_ROLES = (DEVELOPER, APPROVER, PIPELINE)


@cache
def client(profile: str, service: str) -> Any:
    return session(profile).client(service)


@cache
def session(profile: str) -> Any:
    return boto3.Session(profile_name=profile)


def stop(process: subprocess.Popen[str]) -> None:
    """Ends a command that is still running. It first gets time to stop the CDK app, but not to wait for a cancelled run."""
    process.terminate()
    try:
        process.wait(timeout=2)
    except subprocess.TimeoutExpired:
        pass
    finally:
        process.kill()


def profiles(account: str) -> str:
    """Returns an AWS config file with everybody's profile. The emulator accepts an account's ID as its access key."""
    text = f"[profile {ADMIN.profile}]\naws_access_key_id = {account}\naws_secret_access_key = test\n"
    for person in WITH_ROLES:
        text += (
            f"\n[profile {person.profile}]\nsource_profile = {ADMIN.profile}\n"
            f"role_arn = arn:aws:iam::{account}:role/{person.role}\nrole_session_name = {person.name}\n"
        )
    return text
