#!/usr/bin/env python3
"""Builds what people download into artifacts/release, which it empties first. It publishes nothing.

Each runtime identifier gets an archive that needs no .NET, and those of Linux with glibc also a Debian package.
The target "nuget" is all packages. The libraries are compiled once for all targets. SHA256SUMS lists all files.
See docs/decisions/0029.
"""
import argparse
import email.utils
import gzip
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

import manual
import notices

ROOT = pathlib.Path(__file__).resolve().parents[2]
OUTPUT = ROOT / "artifacts" / "release"
SERVER = ROOT / "src" / "Synod.Server"
DEBIAN = ROOT / "deploy" / "debian"
RUNTIMES = ["linux-x64", "linux-arm64", "linux-musl-x64", "linux-musl-arm64", "win-x64", "osx-x64", "osx-arm64"]
DEBIAN_ARCHITECTURES = {"linux-x64": "amd64", "linux-arm64": "arm64"}
# A restore for another system would write its identifier into the committed lock files.
OWN_LOCK_FILE = "-p:NuGetLockFilePath=obj/packages.release.lock.json"
FOR_THE_RUNTIME = ["-p:NativeExecutable=false", "-p:PublishReadyToRun=false", OWN_LOCK_FILE]


def run(*command: object) -> None:
    subprocess.run([str(part) for part in command], cwd=ROOT, check=True)


def output_of(*command: object) -> str:
    return subprocess.check_output([str(part) for part in command], cwd=ROOT, text=True).strip()


def server_property(name: str) -> str:
    return output_of("dotnet", "msbuild", SERVER, "-t:CountCommits", f"-getProperty:{name}")


class MissingPacks(Exception):
    """The package sources lack the runtime of .NET for one system."""


def restore(runtime: str) -> None:
    """NuGet would repeat each missing package for each project, and name no remedy."""
    command = ["dotnet", "restore", str(SERVER), "-v", "q", "-r", runtime, "-p:SelfContained=true",
               "--disable-build-servers", *FOR_THE_RUNTIME]  # A server would keep the pipe open.
    ended = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, errors="replace")
    if packs := sorted(set(re.findall(rf"NU110[12]: .*?(Microsoft\.[\w.]+\.{runtime})\b", ended.stdout))):
        raise MissingPacks(f"your NuGet sources lack {', '.join(packs)}. Add a source that has them")
    print(ended.stdout, end="", flush=True)
    ended.check_returncode()


def publish(runtime: str, native: pathlib.Path | None, folder: pathlib.Path) -> None:
    if native:
        run("dotnet", "restore", SERVER, "-v", "q", OWN_LOCK_FILE)
        shutil.copytree(native, folder, ignore=shutil.ignore_patterns(".*"))
    else:
        restore(runtime)
        run("dotnet", "publish", SERVER, "-c", "Release", "-v", "q", "-r", runtime, "--self-contained", "-o", folder,
            *FOR_THE_RUNTIME)
    shutil.copy(ROOT / "LICENSE", folder)
    (folder / "THIRD-PARTY.txt").write_text(notices.text(), encoding="utf-8")
    for file in folder.iterdir():
        file.chmod(0o755 if file.is_dir() or file.name in ("synod", "createdump") else 0o644)


def add_first_steps(runtime: str, folder: pathlib.Path) -> None:
    """The user of an archive has no checkout. The paths are those of the manual."""
    shutil.copy(ROOT / "deploy/archive.txt", folder / "README.txt")
    (folder / "deploy").mkdir()
    for name in ["synod.yaml", *["synod.service"] * (runtime in DEBIAN_ARCHITECTURES)]:
        shutil.copy(ROOT / "deploy" / name, folder / "deploy")


def manual_page(native: pathlib.Path | None, version: str) -> str:
    """The help texts come from a build that runs on this machine, whatever the architecture of the package."""
    if native:
        return manual.page([str(native.resolve() / "synod")], version)
    with tempfile.TemporaryDirectory(prefix="synod-help-") as folder:
        run("dotnet", "publish", SERVER, "-c", "Release", "-v", "q", "-o", folder, *FOR_THE_RUNTIME)
        return manual.page(["dotnet", f"{folder}/synod.dll"], version)


def owned_by_root(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "root", "root"
    return entry


def pack_archive(runtime: str, folder: pathlib.Path) -> None:
    symbols = folder / "synod.dbg"
    if symbols.exists():  # Only a debugger needs them, and they are larger than all the rest.
        with gzip.open(OUTPUT / f"{folder.name}.dbg.gz", "wb", compresslevel=6) as file:
            file.write(symbols.read_bytes())
        symbols.unlink()
    if runtime.startswith("win"):
        shutil.make_archive(str(OUTPUT / folder.name), "zip", folder.parent, folder.name)
    else:
        with tarfile.open(OUTPUT / f"{folder.name}.tar.gz", "w:gz", compresslevel=6) as archive:
            archive.add(folder, folder.name, filter=owned_by_root)


def glibc_needed(folder: pathlib.Path) -> str:
    """The highest version among the symbols of all native files."""
    minors = [int(minor) for file in [folder / "synod", *folder.glob("*.so")]
              for minor in re.findall(rb"\0GLIBC_2\.(\d+)", file.read_bytes())]
    return f"2.{max(minors)}"


def pack_debian(architecture: str, version: str, man_page: str, folder: pathlib.Path) -> None:
    root = folder.parent / "debian"
    shutil.copytree(folder, root / "usr/lib/synod", ignore=shutil.ignore_patterns("LICENSE", "*.txt", "deploy"))

    def put(path: str, content: bytes, mode: int = 0o644) -> None:
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_bytes(content)
        (root / path).chmod(mode)

    unit = (ROOT / "deploy/synod.service").read_bytes()
    put("lib/systemd/system/synod.service", unit.replace(b"/opt/synod/synod", b"/usr/bin/synod"))
    # As a conffile, each change of the example would stop an unattended upgrade with a question.
    put("usr/share/synod/synod.yaml", (ROOT / "deploy/synod.yaml").read_bytes())
    put("usr/share/doc/synod/copyright", (DEBIAN / "copyright").read_bytes())
    changes = (DEBIAN / "changelog").read_text().format(version=version, date=email.utils.formatdate(localtime=True))
    for path, content in (("doc/synod/changelog", changes.encode()), ("man/man1/synod.1", man_page.encode()),
                          ("doc/synod/NEWS", (ROOT / "CHANGELOG.md").read_bytes()),
                          ("doc/synod/THIRD-PARTY.txt", (folder / "THIRD-PARTY.txt").read_bytes())):
        put(f"usr/share/{path}.gz", gzip.compress(content, mtime=0))
    put("usr/share/doc/synod/README", (ROOT / "deploy/archive.txt").read_bytes())
    put("usr/share/lintian/overrides/synod", (DEBIAN / "lintian-overrides").read_bytes())
    (root / "usr/bin").mkdir()
    (root / "usr/bin/synod").symlink_to("../lib/synod/synod")
    kibibytes = sum(file.lstat().st_size for file in root.rglob("*")) // 1024
    put("DEBIAN/control", (DEBIAN / "control").read_text().format(
        version=version, architecture=architecture, kibibytes=kibibytes, glibc=glibc_needed(folder)).encode())
    put("DEBIAN/md5sums", "".join(  # dpkg --verify needs them.
        f"{hashlib.md5(file.read_bytes(), usedforsecurity=False).hexdigest()}  {file.relative_to(root)}\n"
        for top in ("lib", "usr") for file in sorted((root / top).rglob("*"))
        if file.is_file() and not file.is_symlink()).encode())
    for script in "postinst", "prerm", "postrm":
        put(f"DEBIAN/{script}", (DEBIAN / f"{script}.sh").read_bytes(), 0o755)
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", root,
        OUTPUT / f"synod_{version}_{architecture}.deb")


def build(target: str, version: str, native: pathlib.Path | None, man_page: str) -> None:
    if target == "nuget":
        run("dotnet", "pack", "-c", "Release", "-v", "q", "-o", OUTPUT, "-p:WarnOnPackingNonPackableProject=false")
        return
    with tempfile.TemporaryDirectory(prefix="synod-release-") as work:
        folder = pathlib.Path(work, f"synod-{version}-{target}")
        publish(target, native, folder)
        add_first_steps(target, folder)
        pack_archive(target, folder)
        if target in DEBIAN_ARCHITECTURES:
            pack_debian(DEBIAN_ARCHITECTURES[target], version, man_page, folder)


def described(failure: subprocess.CalledProcessError) -> str:
    return f"exit code {failure.returncode} of: {' '.join(failure.cmd)}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=f"{', '.join(RUNTIMES)} or nuget (default: all)")
    parser.add_argument("--native", type=pathlib.Path, metavar="FOLDER",
                        help="a native build for this machine (default on Linux: eng/publish.sh builds one)")
    parser.add_argument("--no-native", action="store_true", help="build for the .NET runtime, also for this machine")
    arguments = parser.parse_args()
    targets = arguments.targets or [*RUNTIMES, "nuget"]
    if unknown := set(targets) - {*RUNTIMES, "nuget"}:
        parser.error(f"unknown target {min(unknown)}; choose from {', '.join(RUNTIMES)} and nuget")
    if DEBIAN_ARCHITECTURES.keys() & targets and not shutil.which("dpkg-deb"):
        parser.error("the Debian packages need dpkg-deb: build linux-x64 and linux-arm64 on Debian or Ubuntu")
    if arguments.native and not (arguments.native / "synod").is_file():
        parser.error(f"{arguments.native} has no file synod; eng/publish.sh builds artifacts/synod")

    os.umask(0o022)
    os.environ["RunAnalyzers"] = "false"  # ./test.sh --system runs them.
    version, own_runtime = server_property("CountedVersion"), server_property("NETCoreSdkPortableRuntimeIdentifier")
    shutil.rmtree(OUTPUT, ignore_errors=True)
    OUTPUT.mkdir(parents=True)
    native = None if arguments.no_native else arguments.native
    if own_runtime in targets and own_runtime.startswith("linux") and not arguments.no_native and not native:
        native = pathlib.Path(output_of("env", "NativeExecutable=true", "eng/publish.sh").splitlines()[-1]).parent
    man_page = manual_page(native, version) if DEBIAN_ARCHITECTURES.keys() & targets else ""
    failed = {}
    for target in (each for each in [*RUNTIMES, "nuget"] if each in targets):
        print(f"Building {target} ...", flush=True)
        try:
            build(target, version, native if target == own_runtime else None, man_page)
        except MissingPacks as failure:
            failed[target] = str(failure)
        except subprocess.CalledProcessError as failure:
            failed[target] = described(failure)
    sums = "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n"
                   for file in sorted(OUTPUT.iterdir()))
    (OUTPUT / "SHA256SUMS").write_bytes(sums.encode())
    print(sums, end="")
    if failed:
        lines = [f"{target} was not built: {reason}" for target, reason in failed.items()]
        others = " ".join(each for each in [*RUNTIMES, "nuget"] if each not in failed)
        lines += [f"to build only the other targets, run: eng/release/release.py {others}"] * bool(others)
        raise SystemExit("\n".join(f"release.py: {line}" for line in lines))


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as failure:
        raise SystemExit(f"release.py: {described(failure)}") from None
