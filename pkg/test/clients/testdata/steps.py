"""Executes a file of commands of crmsh and pcs, one a line, and keeps exit code, outputs
and the document of $CIB_file after each in $OUT.

The clients are loaded once, and each command runs in a process forked from here: most of
what it costs to start one is loading it.
"""
import importlib
import os
import runpy
import shlex
import signal
import sys


def load(client):
    """Loads what a client consists of, as far as that does nothing yet."""
    if client == "crm":
        from crmsh import log
        log.setup_logging()
        importlib.import_module("crmsh.main")
        importlib.import_module("crmsh.ui_root")
    else:
        importlib.import_module("pcs.app")


def main(client, words):
    """Does what the program of the client does."""
    sys.argv = ["/usr/sbin/" + client] + words
    if client == "crm":
        from crmsh import main as crm
        sys.exit(crm.run())
    runpy.run_path(sys.argv[0], run_name="__main__")


def step(client, words, name):
    """Runs one command and returns its exit code."""
    pid = os.fork()
    if pid == 0:
        signal.alarm(120)
        for fd, file, how in ((0, "/dev/null", os.O_RDONLY), (1, name + ".out", os.O_WRONLY | os.O_CREAT), (2, name + ".err", os.O_WRONLY | os.O_CREAT)):
            os.dup2(os.open(file, how, 0o600), fd)
        code = 0
        try:
            main(client, words)
        except SystemExit as e:
            code = e.code if isinstance(e.code, int) else 1 if e.code else 0
            if isinstance(e.code, str):
                print(e.code, file=sys.stderr)
        except BaseException:
            import traceback
            traceback.print_exc()
            code = 1
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code & 255)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


loaded = set()
number = 0
for line in open(sys.argv[1]):
    line = line.strip()
    if not line or line.startswith("#"):
        continue
    number += 1
    name = "%s/%03d" % (os.environ["OUT"], number)
    client, *words = shlex.split(os.path.expandvars(line))
    if client not in loaded:
        load(client)
        loaded.add(client)
    code = step(client, words, name)
    for suffix, text in ((".rc", str(code)), (".xml", open(os.environ["CIB_file"]).read())):
        with open(name + suffix, "w") as f:
            f.write(text)
