"""Makes MiniStack's CloudFormation respond as AWS does where a migration or an export depends on it.

It also keeps a journal of the changes that CloudFormation makes to resources, and stands in for the handlers of custom resources.
"""

import json
import re
from urllib.parse import urlparse

import migrations_types as types
from ministack.core.responses import AccountRegionScopedDict, get_account_id
from ministack.services import cloudformation
from ministack.services.cloudformation import (
    changesets,
    custom_resource,
    engine,
    handlers,
    helpers,
    provisioners,
    stacks,
)

# The API model of CreateChangeSet limits ResourcesToImport to this number.
MAX_IMPORTS = 200


def replace(name, wrap):
    """Wraps a function of MiniStack's provisioners, also in the modules that have imported it by its name."""
    wrapped = wrap(getattr(provisioners, name))
    for module in (provisioners, stacks, changesets):
        if hasattr(module, name):
            setattr(module, name, wrapped)


def follow_changes(journal):
    """Gives each new resource the physical ID that AWS gives it, and appends a line of JSON to the journal for each change of a resource."""
    # MiniStack drops the attributes of an unchanged resource when it updates a nested stack.
    attributes = AccountRegionScopedDict()

    def record(action, type_name, logical_id):
        if type_name != "AWS::CloudFormation::Stack":
            with open(journal, "a") as f:
                print(json.dumps({"account": get_account_id(), "action": action, "type": type_name, "logicalId": logical_id}), file=f)

    def remember(type_name, physical_id, found):
        attributes[f"{type_name} {physical_id}"] = found
        return physical_id, found

    def creating(theirs):
        def create(type_name, logical_id, props, stack_name):
            record("create", type_name, logical_id)
            physical_id, found = theirs(type_name, logical_id, props, stack_name)
            if type_name in types.PHYSICAL_IDS:
                physical_id = types.PHYSICAL_IDS[type_name](physical_id, props, found)
            if type_name in types.CLOUD_CONTROL:
                types.show_to_cloud_control(type_name, physical_id, {**props, types.CLOUD_CONTROL[type_name]: physical_id})
            return remember(type_name, physical_id, found)

        return create

    def updating(theirs):
        def update(type_name, physical_id, old_props, new_props, stack_name, logical_id=None, old_attrs=None):
            # MiniStack's import leaves dynamic references unresolved, so that the next update would take each for a change.
            if "{{resolve:" in json.dumps(old_props):
                old_props, new_props = (engine._resolve_dynamic_references(props)[0] for props in (old_props, new_props))
            if old_props != new_props:
                record("update", type_name, logical_id)
            old_attrs = old_attrs or attributes.get(f"{type_name} {physical_id}")
            return remember(type_name, *theirs(type_name, physical_id, old_props, new_props, stack_name, logical_id, old_attrs))

        return update

    def deleting(theirs):
        def delete(type_name, physical_id, props, stack_name=None, logical_id=None):
            record("delete", type_name, logical_id)
            return theirs(type_name, physical_id, props, stack_name, logical_id)

        return delete

    replace("_provision_resource", creating)
    replace("_update_resource", updating)
    replace("_delete_resource", deleting)
    replace("_import_resource", lambda theirs: lambda type_name, identifier: remember(type_name, *theirs(type_name, identifier)))


def add_import(type_name, keys, find):
    """Lets a change set import a type. It fails if the identifier has other keys, or names no resource."""

    def problem(*values):
        try:
            find(*values)
        except LookupError:
            return changesets._IMPORT_NOT_FOUND.format(type=type_name, value="|".join(values))
        return None

    changesets._IMPORT_LOOKUPS[type_name] = (keys, problem)
    provisioners._RESOURCE_HANDLERS[type_name]["import"] = lambda identifier: find(*(identifier[key] for key in keys))


def limit_imports():
    """Rejects a change set that imports too many resources."""
    theirs = handlers._ACTION_HANDLERS["CreateChangeSet"]

    def create(params):
        if f"ResourcesToImport.member.{MAX_IMPORTS + 1}.ResourceType" in params:
            return helpers._error("ValidationError", "1 validation error detected: Value at 'resourcesToImport' failed to satisfy constraint: "
                                  f"Member must have length less than or equal to {MAX_IMPORTS}")
        return theirs(params)

    handlers._ACTION_HANDLERS["CreateChangeSet"] = create


def edit_response(action, edit):
    """Passes the body of each successful response to an action through edit."""
    theirs = handlers._ACTION_HANDLERS[action]

    def respond(params):
        status, headers, body = theirs(params)
        return status, headers, edit(body.decode()).encode() if status == 200 else body

    handlers._ACTION_HANDLERS[action] = respond


def with_question_marks(body):
    """GetTemplate returns "?" for each character outside ASCII (aws-cloudformation/cloudformation-coverage-roadmap#1220)."""
    return re.sub(r"[^\x00-\x7f]", "?", body)


def with_resolved_values(body):
    """For a parameter of an SSM type, DescribeStacks returns the SSM parameter's name and a ResolvedValue. MiniStack returns only the value."""

    def correct(described):
        text = described[0]
        for key, parameter in cloudformation._stacks[described[1]].get("_resolved_params", {}).items():
            if "SsmName" in parameter:
                text = re.sub(f"(<ParameterKey>{key}</ParameterKey><ParameterValue>)([^<]*)</ParameterValue>",
                              rf"\g<1>{parameter['SsmName']}</ParameterValue><ResolvedValue>\2</ResolvedValue>", text)
        return text

    return re.sub(r"(?s)<StackName>([^<]*)</StackName>.*?</Parameters>", correct, body)


def read_virtual_hosted_urls():
    """Accepts a TemplateURL that has the bucket in its host name."""
    theirs = helpers._resolve_document

    def resolve(params, body_key, url_key, label):
        url = urlparse(helpers._p(params, url_key))
        bucket, in_host, _ = url.netloc.partition(".s3.")
        if in_host:
            params = {**params, url_key: [f"https://s3.amazonaws.com/{bucket}{url.path}"]}
        return theirs(params, body_key, url_key, label)

    helpers._resolve_document = resolve


def succeed(request_type, logical_id, props, stack_name, stack_id, resource_type, physical_id=None, old_props=None):
    """Stands in for the handler of every custom resource. It does no work and returns no data."""
    return physical_id or logical_id, {}


def extend(journal):
    """Applies all corrections. journal is the path of the journal."""
    for type_name, create in types.CREATES.items():
        provisioners._RESOURCE_HANDLERS[type_name] = {"create": create}
    for type_name, (keys, find) in types.IMPORTS.items():
        add_import(type_name, tuple(keys.split()), find)
    follow_changes(journal)
    limit_imports()
    edit_response("GetTemplate", with_question_marks)
    edit_response("DescribeStacks", with_resolved_values)
    read_virtual_hosted_urls()
    custom_resource.invoke_custom_resource = succeed
