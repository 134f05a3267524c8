"""shell-on-terminal.py LINE: gives LINE to an interactive bash on a terminal, which closes when this program ends."""

import os
import pty
import sys

shell, terminal = pty.fork()
if shell == 0:
    os.execvp("bash", ["bash", "--norc", "-i"])
os.write(terminal, sys.argv[1].encode() + b"\n")
while True:
    try:
        os.read(terminal, 65536)
    except OSError:
        break
