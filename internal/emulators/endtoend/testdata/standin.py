"""Stands in for the programs other than Slipway that the guides run. Any other command is an error.

`aws` makes the same request as the AWS CLI. `cdk` uses the recorded assembly, and deploys it with the emulator's CloudFormation.
"""

import configparser
import json
import os
import shutil
import sys
import zipfile
from pathlib import Path


def client(service):
    import boto3

    if not os.environ.get("AWS_ENDPOINT_URL"):
        sys.exit("AWS_ENDPOINT_URL does not name an emulator")
    return boto3.client(service)


def deploy(stack):
    cloudformation = client("cloudformation")
    template = Path("recorded", stack + ".template.json").read_text()
    cloudformation.create_stack(StackName=stack, TemplateBody=template, Capabilities=["CAPABILITY_IAM"])
    cloudformation.get_waiter("stack_create_complete").wait(StackName=stack, WaiterConfig={"Delay": 1})


def bootstrap():
    account, s3 = client("sts").get_caller_identity()["Account"], client("s3")
    region = s3.meta.region_name
    s3.create_bucket(Bucket=f"cdk-hnb659fds-assets-{account}-{region}", CreateBucketConfiguration={"LocationConstraint": region})
    # For a stack's parameter of an SSM type, AWS returns the SSM parameter's name and MiniStack its value. So both are the same here.
    version = "/cdk-bootstrap/hnb659fds/version"
    client("ssm").put_parameter(Name=version, Value=version, Type="String")


def compare(stack):
    deployed = client("cloudformation").get_template(StackName=stack)["TemplateBody"]
    wanted = json.loads(Path("recorded", stack + ".template.json").read_text())
    if deployed != wanted:
        sys.exit(f"CloudFormation has another template for {stack}: {json.dumps(deployed)}")


def remove_bucket(url: str, force: bool) -> None:
    s3, bucket = client("s3"), url.removeprefix("s3://")
    for entry in s3.list_objects_v2(Bucket=bucket).get("Contents", []) if force else []:
        s3.delete_object(Bucket=bucket, Key=entry["Key"])
    s3.delete_bucket(Bucket=bucket)


def list_versions(bucket: str, query: str) -> None:
    import jmespath

    print(json.dumps(jmespath.search(query, client("s3").list_object_versions(Bucket=bucket))))


def create_provider(url: str, audience: str) -> None:
    iam = client("iam")
    try:
        iam.create_open_id_connect_provider(Url=url, ClientIDList=[audience])
    except iam.exceptions.ClientError as error:
        sys.exit(f"An error occurred ({error.response['Error']['Code']})")


def configure(profile: str, key: str, value: str) -> None:
    path, config = Path.home() / ".aws" / "config", configparser.ConfigParser()
    config.read(path)
    config.read_dict({f"profile {profile}": {key: value}})
    with path.open("w") as file:
        config.write(file)


match sys.argv[1:]:
    case ["aws", "configure", "set", key, value, "--profile", profile]:
        configure(profile, key, value)
    case ["aws", "sts", "get-caller-identity", "--query", "Account", "--output", "text", "--profile", profile]:
        os.environ["AWS_PROFILE"] = profile
        print(client("sts").get_caller_identity()["Account"])
    case ["aws", "iam", "create-policy", "--policy-name", name, "--policy-document", document]:
        client("iam").create_policy(PolicyName=name, PolicyDocument=Path(document.removeprefix("file://")).read_text())
    case ["aws", "iam", "create-open-id-connect-provider", "--url", url, "--client-id-list", audience, "--profile", profile]:
        os.environ["AWS_PROFILE"] = os.environ.get("PROFILE_FOR_PROVIDER", profile)
        create_provider(url, audience)
    case ["aws", "s3", "cp", source, url] if url.startswith("s3://"):
        bucket, key = url.removeprefix("s3://").split("/", 1)
        client("s3").put_object(Bucket=bucket, Key=key, Body=Path(source).read_bytes())
    case ["aws", "s3api", "put-object", "--bucket", bucket, "--key", key, "--body", source]:
        print(json.dumps(client("s3").put_object(Bucket=bucket, Key=key, Body=Path(source).read_bytes()), default=str))
    case ["aws", "s3", "rb", "--force", url]:
        remove_bucket(url, force=True)
    case ["aws", "s3", "rb", url]:
        remove_bucket(url, force=False)
    case ["aws", "s3api", "list-object-versions", "--bucket", bucket, "--no-paginate", "--output", "json", "--query", query]:
        list_versions(bucket, query)
    case ["aws", "s3api", "delete-objects", "--bucket", bucket, "--delete", document]:
        client("s3").delete_objects(Bucket=bucket, Delete=json.loads(Path(document.removeprefix("file://")).read_text()))
    case ["aws", "ecr", "delete-repository", "--region", region, "--force", "--repository-name", name]:
        os.environ["AWS_DEFAULT_REGION"] = region
        client("ecr").delete_repository(repositoryName=name, force=True)
    case ["cdk", "bootstrap"]:
        bootstrap()
    case ["cdk", "synth"]:
        shutil.copytree("recorded", "cdk.out", dirs_exist_ok=True)
    case ["cdk", "deploy", "--all"]:
        for stack in ["OrdersData", "OrdersService"]:
            deploy(stack)
    case ["cdk", "diff", "--fail", stack]:
        compare(stack)
    case ["zip", "-qr", name, "."]:
        with zipfile.ZipFile(name, "w", zipfile.ZIP_DEFLATED) as archive:
            for path in Path().rglob("*"):
                archive.write(path)
    case other:
        sys.exit(f"there is no stand-in for {other}")
