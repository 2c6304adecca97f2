"""The demo's home directory and environment, which keep it apart from the user's own AWS settings, caches and proxies."""

import os
import shlex
import shutil
from dataclasses import dataclass
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parent.parent / "orders"

# These are the only variables that the demo inherits. Apart from the first, they affect only how the output looks.
INHERITED = ("PATH", "TERM", "COLORTERM", "NO_COLOR", "LANG", "LC_ALL", "LC_CTYPE", "TZ")


@dataclass(frozen=True)
class Workspace:
    home: Path
    endpoint: str
    region: str
    plane: str

    @property
    def app(self) -> Path:
        return self.home / "orders"

    @property
    def config(self) -> Path:
        return self.home / "aws-config"

    def settings(self) -> dict[str, str]:
        """Returns the variables that send every request to the emulator, with the demo's profiles."""
        return {
            "AWS_ENDPOINT_URL": self.endpoint,
            "AWS_REGION": self.region,
            "AWS_DEFAULT_REGION": self.region,
            "AWS_CONFIG_FILE": str(self.config),
            "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            "AWS_EC2_METADATA_DISABLED": "true",
            "SLIPWAY_PLANE": self.plane,
        }

    def enter(self, slipway: Path, packages: Path, profiles: str) -> None:
        """Creates the directory with a copy of the example app, and makes it this process's home, working directory and environment."""
        for directory in (self.app, self.home / "bin", self.home / "tmp"):
            directory.mkdir(parents=True)
        for name in ("app.ts", "cdk.json", "package.json", "tsconfig.json"):
            shutil.copy(EXAMPLE / name, self.app)
        (self.app / "node_modules").symlink_to(packages)
        (self.home / "bin" / "slipway").symlink_to(slipway)
        self.config.write_text(profiles)

        inherited = {name: os.environ[name] for name in INHERITED if name in os.environ}
        os.environ.clear()
        os.environ.update(inherited | self.settings())
        # Without no_proxy, Python would use the proxy of macOS's system settings.
        os.environ.update(HOME=str(self.home), TMPDIR=str(self.home / "tmp"), no_proxy="*")
        os.environ["PATH"] = f"{self.home / 'bin'}{os.pathsep}{inherited['PATH']}"
        os.chdir(self.app)

    def write_shell_script(self, profile: str) -> Path:
        """Writes a script that points a shell at the emulator, and returns its path."""
        lines = [
            r"""unset $(env | sed -nE 's/^((AWS|SLIPWAY|CDKD?)_[A-Za-z0-9_]*)=.*/\1/p') AWS_PROFILE""",
            *(f"export {name}={shlex.quote(value)}" for name, value in self.settings().items()),
            f"export AWS_PROFILE={profile}",
            'export no_proxy="127.0.0.1,localhost,${no_proxy:-${NO_PROXY:-}}"',
            'export NO_PROXY="$no_proxy"',
            f'export PATH={shlex.quote(str(self.home / "bin"))}:"$PATH"',
        ]
        script = self.home / "environment.sh"
        script.write_text("\n".join(lines) + "\n")
        return script
