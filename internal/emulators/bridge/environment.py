"""Adds the parts of Lambda's execution environment that MiniStack's Python and Node.js processes lack:
layers below /opt, and the runtime below /var/lang."""

import io
import os
import sys
import zipfile

# The path of a function's first layer, relative to its code.
LAYER = b"../layer_0/"


class Archive(zipfile.ZipFile):
    """Keeps the executable bits of extracted files, and points Python scripts at the local interpreter."""

    def _extract_member(self, member, targetpath, pwd):
        info = member if isinstance(member, zipfile.ZipInfo) else self.getinfo(member)
        path = super()._extract_member(info, targetpath, pwd)
        mode = info.external_attr >> 16 & 0o777
        if mode & 0o111 and os.path.isfile(path):
            with open(path, "rb") as f:
                content = f.read()
            if content.startswith(b"#!/var/lang/bin/python"):
                with open(path, "wb") as f:
                    f.write(b"#!" + sys.executable.encode() + content[content.index(b"\n"):])
            os.chmod(path, mode | 0o600)
        return path


def relocated(code):
    """Returns an archive of Python code whose paths below /opt lead to the layer."""
    out = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(code)) as before, zipfile.ZipFile(out, "w") as after:
        for info in before.infolist():
            content = before.read(info)
            if info.filename.endswith(".py"):
                content = content.replace(b'"/opt/', b'"' + LAYER).replace(b"'/opt/", b"'" + LAYER)
            after.writestr(info, content)
    return out.getvalue()


def provide(worker):
    """Patches MiniStack's worker class to start its processes in this environment."""
    zipfile.ZipFile = Archive
    spawn = worker._spawn

    def spawn_with_layer(self):
        if self.config.get("Layers") and self.config.get("Runtime", "").startswith("python"):
            self.code_zip = relocated(self.code_zip)
        return spawn(self)

    worker._spawn = spawn_with_layer
