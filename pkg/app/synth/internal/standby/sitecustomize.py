"""Slipway loads this module into the Python process of a CDK app. It reports which parts of the CDK's library the app has used.

In a process that is started early, it also imports those parts and waits. process.go describes the files next to it.

Python imports sitecustomize before it opens the app's script, and then runs that script itself. The app therefore has the arguments, the
main module, the exit code and the tracebacks of an ordinary start. This module imports only what jsii imports too.
"""

from __future__ import annotations

import atexit
import contextlib
import copy
import gc
import importlib
import json
import os
import shutil
import signal
import sys
import tempfile
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType
from typing import Any, NoReturn, TypedDict

HERE = os.path.dirname(__file__)
# The first import of one of these packages starts the jsii kernel, which is the Node.js process that runs the CDK.
CDK = ("aws_cdk", "constructs")
# jsii imports typeguard when it checks its first argument.
LIBRARY = (*CDK, "typeguard")


class Plan(TypedDict, total=False):
    """The fields of setup.json that concern Python."""

    # The app's script, as the command names it.
    entry: str
    # The modules to import early. Without them, the process does not wait.
    modules: list[str]


class Changes(TypedDict):
    """What an app has changed before its kernel starts. The kernel sees no later change."""

    directory: str
    # A variable that the app has removed is None.
    variables: dict[str, str | None]


def package_of(module: str) -> str:
    return module.partition(".")[0]


def is_installed(path: str) -> bool:
    return not {"site-packages", "dist-packages"}.isdisjoint(path.split(os.sep))


def module_files() -> dict[str, str]:
    """Returns the file of each module that was imported under its own name."""
    specs = {name: vars(module).get("__spec__") for name, module in list(sys.modules.items()) if type(module) is ModuleType}
    return {name: spec.origin for name, spec in specs.items() if spec and spec.name == name and spec.has_location}


def state_of(file: str) -> tuple[int, ...]:
    """Returns a value that changes whenever the file is written, replaced, created or removed."""
    try:
        stats = os.stat(file)
    except OSError:
        return ()
    return stats.st_ino, stats.st_size, stats.st_mtime_ns, stats.st_ctime_ns


def installation_files() -> list[str]:
    """Returns the paths that change with the interpreter, with Node.js, or when a package is installed or removed."""
    programs = [os.path.join(directory, name) for directory in os.get_exec_path() for name in (os.path.basename(sys.executable), "node")]
    # `poetry env use` writes envs.toml.
    environment = [os.path.join(sys.prefix, name) for name in ("pyvenv.cfg", "../envs.toml")]
    return [sys.executable, *programs, *environment, *filter(is_installed, sys.path)]


def cache_only_libraries() -> None:
    """Stops Python from writing bytecode for the app's own modules.

    Python compares bytecode with its source only by size and whole seconds, so it would miss a second save within one second.
    sys.dont_write_bytecode would also affect the CDK, which uv installs without bytecode and which takes seconds to compile.
    """
    write = SourceFileLoader.set_data
    standard_library = os.path.dirname(os.__file__) + os.sep

    def set_data(self: SourceFileLoader, *args: Any, **options: Any) -> None:
        if is_installed(self.path) or self.path.startswith(standard_library):
            write(self, *args, **options)

    SourceFileLoader.set_data = set_data  # type: ignore[method-assign]


def apply(changes: Changes) -> Changes:
    """Applies changes to this process, and returns the changes that revert them."""
    former = Changes(directory=os.getcwd(), variables={name: os.environ.get(name) for name in changes["variables"]})
    os.chdir(changes["directory"])
    for name, value in changes["variables"].items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    return former


def await_resume() -> bool:
    """Waits for Slipway, and returns False if Slipway has closed the pipe or has ended."""
    # A blocking open would wait for a writer, and Slipway may already have been killed.
    pipe = os.open(os.path.join(HERE, "resume"), os.O_RDONLY | os.O_NONBLOCK)
    os.set_blocking(pipe, True)
    # When the terminal closes, the process must live until Slipway has ended, so that it can remove its files.
    handler = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    received = os.read(pipe, 1)
    signal.signal(signal.SIGHUP, handler)
    os.close(pipe)
    return received != b""


def leave(*, remove_files: bool = False) -> NoReturn:
    """Ends the process in a way that the app can't catch. One of the exit handlers stops the kernel and waits for it."""
    try:
        atexit._run_exitfuncs()
        if remove_files:
            shutil.rmtree(HERE)
    finally:
        os._exit(0)


class Reporter:
    """Observes the start of the kernel, and writes the report when the process exits."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.environment = dict(os.environ)
        self.kernel_changes: Changes | None = None
        self.report: dict[str, object] = {}
        # Unlike a wrapper, an audit hook appears in no traceback.
        sys.addaudithook(self.observe)
        # The first handler runs last, after jsii has stopped the kernel.
        atexit.register(self.write)

    def changes(self) -> Changes:
        now = {name: os.environ.get(name) for name in {*self.environment, *os.environ}}
        return Changes(directory=os.getcwd(), variables={name: value for name, value in now.items() if value != self.environment.get(name)})

    def observe(self, event: str, details: tuple[Any, ...]) -> None:
        if event == "subprocess.Popen" and self.kernel_changes is None:
            command = details[1]
            if str(command[-1]).endswith("/bin/jsii-runtime.js"):
                self.kernel_changes = self.changes()
                command.insert(-1, "--require=" + os.path.join(HERE, "kernel.cjs"))

    def write(self) -> None:
        if os.getpid() != self.pid:
            return
        # The app's output must not depend on the report. Without one, Slipway starts no process early.
        with contextlib.suppress(Exception):
            files = {name: file for name, file in module_files().items() if package_of(name) in LIBRARY}
            # A copy of the library in the user's workspace counts as the app's code.
            if files and all(map(is_installed, files.values())):
                with open(os.path.join(HERE, "kernel.json"), encoding="utf-8") as kernel:
                    self.report.update(library=json.load(kernel), modules=list(files))
            with open(os.open(os.path.join(HERE, "changes"), os.O_WRONLY | os.O_NONBLOCK), "wb") as pipe:
                pipe.write(json.dumps(self.kernel_changes).encode())
            with open(os.path.join(HERE, "report.json"), "w", encoding="utf-8") as report:
                json.dump(self.report, report)


class EarlyLibrary(Loader):
    """Imports the library, and keeps the CDK out of sys.modules until the app imports it. It is the finder and loader of that import."""

    def __init__(self, reporter: Reporter, modules: list[str], changes: Changes) -> None:
        self.reporter = reporter
        before = set(sys.modules)
        # The app must not see these changes: load_dotenv() would keep an old value.
        former = apply(changes)
        # jsii unpacks its runtime into a temporary directory, which a process that is killed would leave behind.
        tempfile.tempdir = HERE
        for name in modules:
            importlib.import_module(name)
        tempfile.tempdir = None
        apply(former)
        files = module_files()
        self.states = {file: state_of(file) for file in files.values()}
        self.packages = {name: file for name, file in files.items() if name not in before and "." not in name}
        self.hidden = {name: sys.modules.pop(name) for name in list(sys.modules) if package_of(name) in CDK}
        sys.meta_path.insert(0, self)
        # The report must list these modules even if the app ends before its import, as it does after a syntax error.
        atexit.register(sys.modules.update, self.hidden)
        # The kernel responds after it has loaded its files.
        sys.modules["jsii"].stats()
        # The collector would visit the library's objects again and again, also when the process exits.
        gc.freeze()

    def is_shadowed(self, path: list[str]) -> bool:
        """Reports whether a search path leads to another file for a package that was imported early."""
        return any(getattr(PathFinder.find_spec(name, path), "origin", file) != file for name, file in self.packages.items())

    def find_spec(self, name: str, _path: object = None, _target: object = None) -> ModuleSpec | None:
        spec = copy.copy(self.hidden[name].__spec__) if name in self.hidden else None
        if spec:
            spec.loader = self
        return spec

    def exec_module(self, _placeholder: ModuleType) -> None:
        sys.meta_path.remove(self)
        sys.modules.update(self.hidden)
        if self.is_shadowed(sys.path):
            self.reporter.report["loadedTooEarly"] = True
            leave()
        if self.reporter.changes() != self.reporter.kernel_changes:
            self.reporter.report["abandoned"] = True
            leave()


def pause(plan: Plan, reporter: Reporter, changes: Changes) -> None:
    """Imports the library and waits. It returns only if the app is to run in this process, and exits otherwise."""
    states = {file: state_of(file) for file in installation_files()}
    library = EarlyLibrary(reporter, plan["modules"], changes)
    states.update(library.states)
    if not await_resume():
        leave(remove_files=True)
    importlib.invalidate_caches()
    script_directory = os.path.dirname(os.path.realpath(plan["entry"]))
    if any(state_of(file) != state for file, state in states.items()) or library.is_shadowed([script_directory, *sys.path]):
        leave()
    with open(os.path.join(HERE, "resumed"), "wb"):
        pass


def main() -> None:
    with open(os.path.join(HERE, "setup.json"), encoding="utf-8") as setup:
        plan: Plan = json.load(setup)
    # Poetry is a Python program, so it loads this module too.
    if sys.argv[0] != plan["entry"]:
        return
    # The app and its child processes get the environment of an ordinary start.
    path = [entry for entry in os.environ.pop("PYTHONPATH").split(os.pathsep) if entry != HERE]
    if path:
        os.environ["PYTHONPATH"] = os.pathsep.join(path)
    changes = os.environ.pop("SLIPWAY_STANDBY_CHANGES", "")
    cache_only_libraries()
    reporter = Reporter()
    if "modules" in plan:
        try:
            pause(plan, reporter, json.loads(changes))
        except BaseException:  # noqa: BLE001 - Python would print the error, and run the app before any file is saved.
            leave()


sys.path.remove(HERE)
del sys.modules[__name__]
try:
    # This module hides that of the installation. If there is none, Python expects the ImportError.
    importlib.import_module(__name__)
finally:
    main()
