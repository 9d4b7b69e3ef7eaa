#!/bin/sh
# Quorate's haresources2cib under the name that Heartbeat's had. Guides run it with python, and a
# machine may have none, so this file is a program both for the shell and for Python 2 and 3.
''':'
exec "$(dirname "$(readlink -f "$0")")/../../bin/quorate" haresources2cib "$@"
'''
import os
import sys

program = os.path.normpath(os.path.join(os.path.realpath(__file__), "../../../bin/quorate"))
os.execv(program, [program, "haresources2cib"] + sys.argv[1:])
