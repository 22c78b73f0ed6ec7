#!/usr/bin/env python3
"""Prints THIRD-PARTY.txt of the downloads: the libraries of the server's last restore, and the texts of their licenses.

A package names its license, but seldom has the text. The standard texts are in eng/release/licenses. A library with
another license stops the release, so that someone reads that license first.
"""
import json
import pathlib
import subprocess
import sys
import xml.etree.ElementTree as xml
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
SERVER = ROOT / "src" / "Synod.Server"
TEXTS = {"Apache-2.0": ROOT / "LICENSE", **{file.stem: file for file in (ROOT / "eng/release/licenses").glob("*.txt")}}
RULE = "=" * 78


class Library(NamedTuple):
    name: str
    copyright: str
    license: str


# No package describes these. The package RocksDB names only the license of its bindings.
UNLISTED = [
    Library(".NET and ASP.NET Core", "(c) .NET Foundation and Contributors", "MIT"),
    Library("RocksDB, the native library", "(c) Meta Platforms, Inc. and affiliates", "Apache-2.0"),
    Library("LevelDB, as a part of RocksDB", "(c) 2011 The LevelDB Authors", "BSD-3-Clause"),
]


def libraries() -> list[Library]:
    assets = json.loads((SERVER / "obj" / "project.assets.json").read_text(encoding="utf-8"))
    shipped = {name for target in assets["targets"].values() for name, library in target.items()
               if library["type"] == "package" and {"runtime", "native", "runtimeTargets"} & library.keys()}
    found = list(UNLISTED)
    for name in sorted(shipped):
        path = assets["libraries"][name]["path"]
        nuspec = xml.parse(next(file for folder in assets["packageFolders"]
                                for file in pathlib.Path(folder, path).glob("*.nuspec")))
        holder = nuspec.findtext(".//{*}copyright") or nuspec.findtext(".//{*}authors") or ""
        found.append(Library(name.replace("/", " "), holder, nuspec.findtext(".//{*}license") or "none"))
    return found


def notices_of_runtime() -> str:
    """What .NET itself contains. The file lies in the root of the SDK's installation."""
    command = ["dotnet", "msbuild", str(SERVER), "-getProperty:NetCoreRoot"]
    file = pathlib.Path(subprocess.check_output(command, text=True).strip(), "ThirdPartyNotices.txt")
    if not file.exists():
        sys.exit(f"{file} is missing. Build the release with Microsoft's own build of the .NET SDK.")
    return file.read_text(encoding="utf-8-sig")


def text() -> str:
    shipped = libraries()
    lines = ["Synod contains these libraries. The texts of their licenses follow the list."]
    for library in shipped:
        if library.license not in TEXTS:
            sys.exit(f"{library.name} has the license {library.license}. Read it, and add it to eng/release/licenses.")
        lines += ["", library.name, f"  {library.copyright}", f"  License: {library.license}"]
    for name in sorted({library.license for library in shipped}):
        lines += ["", RULE, f"License {name}", RULE, "", TEXTS[name].read_text(encoding="utf-8").strip("\n")]
    lines += ["", RULE, "Notices of .NET", RULE, "", notices_of_runtime().strip()]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    sys.stdout.buffer.write(text().encode())
