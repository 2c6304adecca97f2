"""Prints the writing actions of CloudFormation's handlers, by operation, for each type that has an SDK provider.

    python3 internal/tools/schemagen/writes.py .cache/schema/cfn_lint-*.whl > pkg/resource/schema/permissions/testdata/writes.txt

The argument is cfn-lint's wheel, or a directory that it is installed in. Run it from the root of the repository.
"""
import json
import pathlib
import re
import sys
import zipfile

source = pathlib.Path(sys.argv[1])
schemas = (source if source.is_dir() else zipfile.Path(source)) / "cfnlint" / "data" / "schemas"
index = json.loads((schemas / "providers" / "us-east-1.json").read_text())
index = index.get("types", index)
for name in sorted(json.loads(pathlib.Path("pkg/providers/coverage/coverage.json").read_text())):
    if name not in index:
        continue
    handlers = json.loads((schemas / "resources" / f"{index[name]}.json").read_text()).get("handlers", {})
    for operation in "create", "update", "delete":
        writes = set()
        for permission in handlers.get(operation, {}).get("permissions", []):
            action = re.fullmatch(r"([\w-]+):([A-Za-z0-9]+)", permission.strip())
            if action and not re.match(r"(?i)(Batch)?(Get|Describe|List|Head)", action[2]):
                writes.add(f"{action[1].lower()}:{action[2]}")
        if writes:
            print(name, operation, *sorted(writes))
