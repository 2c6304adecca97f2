"""Starts moto with fixes for nested Step Functions executions and for the tags of new streams.

moto passes a task's parameters to boto3 as the definition spells them, "StateMachineArn", but boto3 expects
"stateMachineArn", so states:startExecution fails. moto also expects the definition's spelling in the response.
This script patches moto's internals. It checks them first, and does not start moto if one is missing or has other parameters.
"""

import functools
import gc
import importlib
import importlib.metadata
import inspect
import io
import os
import sys
import traceback

import constraints
from moto.moto_server.werkzeug_app import MotoRequestHandler
from werkzeug.exceptions import InternalServerError
from werkzeug.test import run_wsgi_app
from werkzeug.wsgi import get_input_stream

MODULE = "moto.stepfunctions.parser.asl.component.state.exec.state_task.service.state_task_service_sfn"
EXPECTED = {
    "_normalise_parameters": ["self", "parameters", "boto_service_name", "service_action_name"],
    "_normalise_response": ["self", "response", "boto_service_name", "service_action_name"],
}


def service():
    """Returns the class of the integration, or ends the process."""
    wrong = []
    found = None
    try:
        found = importlib.import_module(MODULE).StateTaskServiceSfn
        for name, parameters in EXPECTED.items():
            has = list(inspect.signature(getattr(found, name)).parameters)
            if has != parameters:
                wrong.append(f"{MODULE}.StateTaskServiceSfn.{name} takes {has}, expected {parameters}")
    except (ImportError, AttributeError) as e:
        wrong.append(f"{MODULE}: {e}")
    if wrong:
        version = importlib.metadata.version("moto")
        sys.exit(f"moto {version} is not what internal/emulators/bridge/launch_moto.py was written for:\n  " + "\n  ".join(wrong))
    return found


def tell_what_is_missing() -> None:
    """Returns 501 instead of 500 for operations that moto lacks, so that the suites can recognize them."""
    responses = importlib.import_module("moto.core.responses").BaseResponse
    call = responses.call_action

    def call_or_tell(self):
        try:
            return call(self)
        except NotImplementedError as missing:
            return 501, {}, f"<html><p>{missing}</html>"

    responses.call_action = call_or_tell


def end_deletions_of_caches() -> None:
    """Completes the deletion of ElastiCache resources, which moto would leave in progress forever."""
    backend = importlib.import_module("moto.elasticache.models").ElastiCacheBackend

    def ending(delete, table, key):
        def delete_now(self, **given):
            delete(self, **given)
            return getattr(self, table).pop(given[key])

        return delete_now

    backend.delete_cache_cluster = ending(backend.delete_cache_cluster, "cache_clusters", "cache_cluster_id")
    backend.delete_replication_group = ending(backend.delete_replication_group, "replication_groups", "replication_group_id")


def spelled(members, spell):
    for name in list(members):
        members[spell(name[0]) + name[1:]] = members.pop(name)


def keep_tags_of_new_streams() -> None:
    """Keeps the tags of Kinesis's CreateStream, which both emulators drop. They identify a stream after a lost response."""
    responses = importlib.import_module("moto.kinesis.responses").KinesisResponse
    create, add_tags = responses.create_stream, responses.add_tags_to_stream

    def create_with_tags(self):
        answer = create(self)
        if self._get_param("Tags"):
            add_tags(self)
        return answer

    responses.create_stream = create_with_tags


def accept_rules_for_all_protocols_without_ports() -> None:
    """moto's ModifySecurityGroupRules demands ports for every protocol. EC2's own error advises "all protocols and no port range".

    https://github.com/aws-ia/terraform-aws-genai-document-ingestion-rag/pull/36
    """
    backend = importlib.import_module("moto.ec2.models.security_groups").SecurityGroupBackend
    modify = backend.modify_security_group_rules

    def modify_with_ports(self, group_id, rules):
        for rule in rules.values():
            if rule.get("IpProtocol") == "-1":
                rule.setdefault("FromPort", -1)
                rule.setdefault("ToPort", -1)
        return modify(self, group_id, rules)

    backend.modify_security_group_rules = modify_with_ports


def remember_lookups() -> None:
    """For each request, moto lists its own directory and inspects the class of the response. Neither changes while it runs."""
    dispatcher = importlib.import_module("moto.moto_server.werkzeug_app").DomainDispatcherApplication
    dispatcher.get_backend_for_host = functools.cache(dispatcher.get_backend_for_host)
    responses = importlib.import_module("moto.core.responses")
    responses.method_names_from_class = functools.cache(responses.method_names_from_class)


class KeepAliveHandler(MotoRequestHandler):
    """Serves many requests on one connection. Werkzeug's own handler needs a new connection and a new thread for each."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def run_wsgi(self) -> None:
        self.environ = environ = self.make_environ()
        # The next request starts where this body ends, whether or not moto reads it.
        environ["wsgi.input"] = io.BytesIO(get_input_stream(environ).read())
        try:
            chunks, status, headers = run_wsgi_app(self.server.app, environ, buffered=True)
        except Exception:
            traceback.print_exc()
            chunks, status, headers = run_wsgi_app(InternalServerError(), environ, buffered=True)
        body = b"".join(chunks)
        code, _, reason = status.partition(" ")
        if self.command != "HEAD" and code not in ("204", "304"):
            headers["Content-Length"] = str(len(body))
        self.send_response(int(code), reason)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


def main():
    # The API models are millions of objects that stay. With its default thresholds, the collector scans them again and again.
    gc.set_threshold(100_000, 20, 100)
    remember_lookups()
    keep_tags_of_new_streams()
    accept_rules_for_all_protocols_without_ports()
    integration = service()
    parameters_before = integration._normalise_parameters

    def parameters_as_boto3(self, parameters, boto_service_name=None, service_action_name=None):
        parameters_before(self, parameters, boto_service_name, service_action_name)
        spelled(parameters, str.lower)

    def response_as_aws(self, response, boto_service_name=None, service_action_name=None):
        spelled(response, str.upper)

    integration._normalise_parameters = parameters_as_boto3
    integration._normalise_response = response_as_aws
    tell_what_is_missing()
    end_deletions_of_caches()
    # moto names a new cluster's snapshot after the current minute, so a cluster name could not be reused within a minute.
    importlib.import_module("moto.rds.models").DBCluster.save_automated_backup = lambda self: None
    server = importlib.import_module("moto.server")
    server.MotoRequestHandler = KeepAliveHandler
    if os.environ.get("SLIPWAY_TEST_VIOLATIONS"):
        run = server.run_simple
        server.run_simple = lambda host, port, app, **options: run(host, port, constraints.checked_wsgi(app), **options)
    return server.main(sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
