"""Makes the man page of the Debian package from the help texts of synod, so that the two cannot differ."""
import collections.abc
import re
import subprocess
import time

FILES = """\
/etc/synod/synod.yaml     The settings of the service. Its keys are the options of synod serve.
/var/lib/synod            The data of the service.
/usr/share/doc/synod      The first steps, and the changes of each release."""


def help_texts(program: list[str], words: list[str]) -> collections.abc.Iterator[tuple[str, str]]:
    """The name and the help of a command, and then those of all commands below it."""
    text = subprocess.check_output([*program, *words, "--help"], encoding="utf-8")
    yield " ".join(["synod", *words]), text
    # The first help has a heading for each task.
    listed = text.partition("\nCommands:\n")[2].partition("\n\n")[0] if words else text.partition("\nExamples:")[0]
    for command in re.findall(r"^  (\S+)", listed, re.MULTILINE):
        yield from help_texts(program, [*words, command])


def section(title: str, text: str) -> str:
    """The columns of a help text are wider than some terminals, so a row becomes a term with a paragraph."""
    escaped = text.strip().replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    escaped = re.sub(r"[^\0-\x7f]", lambda found: rf"\[u{ord(found[0]):04X}]", escaped)
    lines = [f'.SH "{title.upper()}"']
    for line in re.sub(r" *\n {8,}", " ", escaped).splitlines():
        term, *rest = re.split(r" {2,}", line.strip(), maxsplit=1)
        lines += [".TP", rf"\fB{term}\fP", rf"\&{rest[0]}"] if rest else [rf"\&{term}", ".br"] if term else [".PP"]
    return "\n".join(lines) + "\n"


def page(program: list[str], version: str) -> str:
    head = f'.TH SYNOD 1 {time.strftime("%Y-%m-%d")} "Synod {version}"\n.ad l\n.nh\n'
    name = ".SH NAME\nsynod \\- replicated store for locks, leader election and configuration\n"
    return head + name + "".join(section(*each) for each in [*help_texts(program, []), ("files", FILES)])
