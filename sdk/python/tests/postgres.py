"""A PostgreSQL server for tests."""

import glob
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

INITDB = shutil.which("initdb") or max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default="")


class Postgres:
    """A server on a Unix socket in the directory `host`. The user shop can use the database postgres without a password."""

    def __init__(self, add_cleanup):
        """Starts the server. add_cleanup is a test's addCleanup or addClassCleanup."""
        assert INITDB, "PostgreSQL is not installed"
        self.host = tempfile.mkdtemp(prefix="flow-pg-")
        add_cleanup(shutil.rmtree, self.host, ignore_errors=True)
        self.owner = "nobody" if os.getuid() == 0 else None  # PostgreSQL does not run as root
        if self.owner:
            shutil.chown(self.host, self.owner)
        self.run("initdb", "-U", "shop", "-A", "trust", "--no-sync", "-E", "UTF8", "--locale=C")
        self.control("start")
        add_cleanup(self.control, "stop")
        self.variables = {"PGHOST": self.host, "PGUSER": "shop", "PGDATABASE": "postgres"}

    def run(self, program, *args):
        subprocess.run([Path(INITDB).with_name(program), "-D", f"{self.host}/data", *args], user=self.owner, cwd=self.host, check=True, stdout=subprocess.DEVNULL)

    def control(self, action):
        self.run("pg_ctl", "-l", f"{self.host}/log", "-o", f"-k {self.host} -c listen_addresses= -c fsync=off", "-m", "fast", "-w", action)
