"""Copies the pages of docs/toc.yml, and all that they link to, into the directory from which DocFX builds the site.

A source file or a folder that a page links to becomes a page too, so the site needs no address of the repository.
"""
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys

TOC = "docs/toc.yml"
PICTURES = (".png", ".svg")
NOT_SEARCHED = "---\n_noindex: true\n---\n\n"
TOC_ENTRY = re.compile(r"(?<=href: )\S+")
# Blocks and spans of code are matched so that they stay as they are.
CODE_OR_LINK = re.compile(r"(?ms)^ *```.*?^ *```|(?P<ticks>`+)[^\n]+?(?P=ticks)|(?<=\]\()(?P<target>[^)\s]+)(?=\))")


def place_on_site(path: str) -> str:
    if path == "README.md":
        return "index.md"
    if path.endswith((".md", *PICTURES)):
        return path
    # DocFX skips names that begin with a dot.
    return f"source/{path}.md".replace("/.", "/dot-")


def source_page(path: pathlib.Path) -> str:
    text = path.read_text(encoding="utf-8").rstrip()
    fence = "```" + max(re.findall("`+", text), default="")
    language = path.suffix[1:] or "text"
    return f"{NOT_SEARCHED}# {path.name}\n\n`{path.as_posix()}`\n\n{fence}{language}\n{text}\n{fence}\n"


class Site:
    def __init__(self, output: pathlib.Path) -> None:
        listed = subprocess.check_output(
            ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], encoding="utf-8")
        self.files = {file for file in listed.split("\0") if pathlib.Path(file).is_file()}
        self.output = output
        self.linked: list[str] = []
        self.errors: list[str] = []

    def build(self) -> None:
        toc = pathlib.Path(TOC).read_text(encoding="utf-8")
        self.write(TOC, TOC_ENTRY.sub(lambda entry: self.link(TOC, entry[0]), toc))
        pages = {file for file in self.files if file.startswith("docs/") and file.endswith(".md")}
        self.errors += [f"{page} is missing from {TOC}. Add it there." for page in sorted(pages - set(self.linked))]
        for path in self.linked:  # The list grows while the pages are copied.
            self.copy(path)

    def link(self, page: str, target: str) -> str:
        """Notes that the site needs the target, and returns its address for DocFX."""
        if ":" in target or target.startswith("#"):
            return target
        file, mark, anchor = target.partition("#")
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page), file))
        if f"{path}/README.md" in self.files:
            path += "/README.md"
        if path not in self.files and not self.names_in(path):
            self.errors.append(f"{page} links to {target}, which is not in the repository.")
        elif path not in self.linked:
            self.linked.append(path)
        return f"~/{self.output.name}/{place_on_site(path)}{mark}{anchor}"

    def names_in(self, folder: str) -> list[str]:
        prefix = f"{folder}/"
        return sorted({file.removeprefix(prefix).split("/")[0] for file in self.files if file.startswith(prefix)})

    def copy(self, path: str) -> None:
        place = place_on_site(path)
        if path not in self.files:
            items = "".join(f"- [`{name}`]({self.link(path + '/', name)})\n" for name in self.names_in(path))
            self.write(place, f"{NOT_SEARCHED}# {path}\n\n{items}")
        elif path.endswith(PICTURES):
            shutil.copyfile(path, self.prepare(place))
        elif path.endswith(".md"):
            text = pathlib.Path(path).read_text(encoding="utf-8")
            self.write(place, CODE_OR_LINK.sub(
                lambda found: self.link(path, found["target"]) if found["target"] else found[0], text))
        else:
            self.write(place, source_page(pathlib.Path(path)))

    def prepare(self, place: str) -> pathlib.Path:
        file = self.output / place
        file.parent.mkdir(parents=True, exist_ok=True)
        return file

    def write(self, place: str, text: str) -> None:
        self.prepare(place).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    site = Site(pathlib.Path(sys.argv[1]))
    site.build()
    if site.errors:
        sys.exit("\n".join(site.errors))
