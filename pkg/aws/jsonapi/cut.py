"""Writes models/: the part of AWS's API models, as botocore ships them, that Slipway calls.

An operation is kept when its name appears in quotes in a package that uses the service. Run by `make models`.
"""

import itertools
import json
import re
from collections import defaultdict
from pathlib import Path
from typing import Any

from botocore.endpoint_provider import EndpointProvider
from botocore.exceptions import EndpointResolutionError
from botocore.loaders import Loader

Doc = dict[str, Any]

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
CENSUS = "".join(file.read_text("utf-8") for file in (ROOT / "pkg" / "providers" / "conformance").glob("census_*_test.go"))
NUMBERS = {"integer", "long", "float", "double"}


def keep(name: str, shapes: Doc, kept: Doc) -> str:
    """Adds a shape and its nested shapes to kept, and returns its name there. A scalar is named by its type."""
    shape = shapes[name]
    kind: str = "document" if shape.get("document") else shape["type"]
    if kind not in ("structure", "list", "map"):
        return "number" if kind in NUMBERS else kind
    if name in kept:
        return name
    kept[name] = {key: shape[key] for key in ("type", "required", "payload") if key in shape}
    if kind != "structure":
        kept[name]["item"] = keep(shape["member" if kind == "list" else "value"]["shape"], shapes, kept)
        return name
    kept[name]["members"] = {
        member: {"shape": keep(of["shape"], shapes, kept)} | {key: of[key] for key in ("location", "locationName") if key in of}
        for member, of in shape["members"].items()
    }
    return name


def endpoints(loader: Loader, service: str, context: Doc) -> Doc:
    """Resolves the service's rules for a region of each partition. context is what its operations add."""
    partitions = loader.load_data("partitions")
    rules = EndpointProvider(loader.load_service_model(service, "endpoint-rule-set-1"), partitions)
    found = {}
    for partition, fips, dual in itertools.product(partitions["partitions"], (False, True), (False, True)):
        region = max(name for name in partition["regions"] if "global" not in name)
        try:
            url = rules.resolve_endpoint(Region=region, UseFIPS=fips, UseDualStack=dual, **context).url
        except EndpointResolutionError:
            continue
        found[partition["id"] + " fips" * fips + " dualstack" * dual] = url.replace(region, "{region}")
    if "aws" not in found:
        raise SystemExit(f"the rules of {service} give no endpoint")
    return found


def cut(loader: Loader, service: str, names: set[str]) -> str:
    """Returns a service's file, with a line for each operation and shape."""
    model = loader.load_service_model(service, "service-2")
    about = model["metadata"]
    shapes: Doc = {}
    operations = {
        name: {"method": of["http"]["method"], "uri": of["http"]["requestUri"], "input": keep(of["input"]["shape"], model["shapes"], shapes)}
        for name, of in model["operations"].items()
        if name in names
    }
    context = {key: of["value"] for name in operations for key, of in model["operations"][name].get("staticContextParams", {}).items()}
    head = {"id": about["serviceId"], "signing": about.get("signingName", about["endpointPrefix"]), "target": about.get("targetPrefix", "")}
    parts = [json.dumps(head)[1:-1], f'"endpoints": {json.dumps(endpoints(loader, service, context))}']
    for title, table in (("operations", operations), ("shapes", shapes)):
        lines = ",\n".join(f'"{name}":{json.dumps(table[name], separators=(",", ":"))}' for name in sorted(table))
        parts.append(f'"{title}": {{\n{lines}\n}}')
    return "{" + ",\n".join(parts) + "}\n"


def names_by_service() -> dict[str, set[str]]:
    """Returns the quoted names in the packages that use each service."""
    packages: dict[Path, str] = defaultdict(str)
    for folder in ("cli", "functions", "internal", "pkg"):
        for file in (ROOT / folder).rglob("*.go"):
            if not file.name.endswith("_test.go"):
                packages[file.parent] += file.read_text("utf-8")
    names: dict[str, set[str]] = defaultdict(set)
    for source in packages.values():
        for service in re.findall(r'(?:mapped\.Service\(|jsonapi\.New\(cfg, )"([\w-]+)"', source):
            names[service].update(re.findall(r'"([A-Z]\w+)"', source), re.findall(rf'"{service}", "(\w+)"', CENSUS))
    return names


def main() -> None:
    loader = Loader()
    for service, names in names_by_service().items():
        (HERE / "models" / f"{service}.json").write_text(cut(loader, service, names), "utf-8")


if __name__ == "__main__":
    main()
