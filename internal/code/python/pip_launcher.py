"""Runs `pip --python INTERPRETER ARGUMENT...` with this Python's pip.

pip loads most of itself before it reads --python, and then starts again in that interpreter. Starting it there directly
halves the time of a small install. That relies on a private file, so a pip without the file starts in the usual way.
"""

import os
import sys

import pip

interpreter = sys.argv[1]
runner = os.path.join(os.path.dirname(os.path.realpath(pip.__file__)), "__pip-runner__.py")
command = [sys.executable, "-m", "pip"]
if os.path.isfile(runner):
    command = [interpreter, runner]
    os.environ["_PIP_RUNNING_IN_SUBPROCESS"] = "1"
os.execv(command[0], [*command, "--python", *sys.argv[1:]])
