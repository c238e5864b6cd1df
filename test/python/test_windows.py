"""The package where sockets, files and paths behave as Microsoft documents them, imitated on any system."""

import errno
import ntpath
import os
import pathlib
import posixpath
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import numpy as np
from grapevine import _daemon, _line
from grapevine._training import files
from grapevine._training.errors import with_class_names
from grapevine._training.fingerprint import Fingerprint
from peers import WithPeers

RECV, OPEN, UNLINK = socket.socket.recv, os.open, os.unlink
# A flag that does nothing to a plain file.
TEMPORARY = os.O_NOCTTY


def on_windows():
    return mock.patch.object(sys, "platform", "win32")


def recv(self, size, flags=0):
    if flags & socket.MSG_WAITALL and self.gettimeout() is not None:
        raise OSError(errno.EOPNOTSUPP, "The attempted operation is not supported for the type of object referenced")
    return RECV(self, size, flags)


class Loops(WithPeers):
    def test_two_mix_over_tcp_and_leave_only_files_that_go_by_themselves(self):
        temporary, going = self.folder / "temporary", set()
        temporary.mkdir()

        def opened(path, flags, *rest, **named):
            if flags & TEMPORARY:
                going.add(Path(path))
            return OPEN(path, flags, *rest, **named)

        def unlink(path, **named):
            if str(path).endswith("memory"):
                raise PermissionError(errno.EACCES, "It is mapped")
            UNLINK(path, **named)

        with (
            mock.patch.dict(vars(socket)),
            mock.patch.object(socket.socket, "recv", recv),
            mock.patch.object(tempfile, "tempdir", str(temporary)),
            mock.patch.multiple(os, create=True, O_TEMPORARY=TEMPORARY, open=opened, unlink=unlink),
            mock.patch("os.access", lambda path, mode, access=os.access: path != "/dev/shm" and access(path, mode)),
        ):
            del socket.AF_UNIX
            one, other = {"w": np.ones(4, np.float32)}, {"w": np.zeros(4, np.float32)}
            first = self.swarm(one)
            second = self.swarm(other, "b", join=first.invitation)
        np.testing.assert_array_equal(other["w"], 1)
        self.mix(first, second)
        self.assertEqual(len(going), 2)
        self.assertEqual(set(temporary.iterdir()), going)

    def test_the_secret_may_come_in_parts_and_nothing_else_passes(self):
        for parts, passes in [([b"sec", b"ret\nmore"], True), ([b"sec"], False), ([b"public\n"], False)]:
            here, there = socket.socketpair()

            def send(parts=parts, there=there):
                with there:
                    for part in parts:
                        there.sendall(part)
                        threading.Event().wait(0.02)

            sender = threading.Thread(target=send)
            sender.start()
            with here, mock.patch.object(socket.socket, "recv", recv):
                self.assertEqual(_line._says(here, b"secret\n"), passes)
                sender.join()


class Daemon(unittest.TestCase):
    def test_ctrl_c_does_not_reach_it(self):
        flags = {"CREATE_NEW_PROCESS_GROUP": 0x200, "CREATE_NO_WINDOW": 0x8000000}
        line = _line.Line([], {}, 1)
        with (
            mock.patch.object(_daemon, "command", list),
            mock.patch.object(_daemon, "environment", return_value={}),
            mock.patch.multiple(subprocess, create=True, Popen=mock.DEFAULT, **flags) as mocked,
            on_windows(),
        ):
            line.start()
        line.close()
        self.assertEqual(mocked["Popen"].call_args.kwargs["creationflags"], 0x8000200)

    def test_a_given_command_may_have_spaces_and_backslashes(self):
        with mock.patch.dict(os.environ, GRAPEVINE=r'"C:\Program Files\nodejs\node.exe" C:\g\grapevine.cjs'), on_windows():
            self.assertEqual(_daemon.command(), [r"C:\Program Files\nodejs\node.exe", r"C:\g\grapevine.cjs"])

    def test_it_gets_this_python_and_the_name_by_which_the_shell_finds_it(self):
        cases = [
            ("darwin", {"python3": "/own/python3"}, "python3"),
            ("linux", {"python": "/own/python", "python3": "/own/python3"}, "python"),
            ("win32", {"python": "/WindowsApps/python.exe", "py": "/Windows/py.exe"}, "py"),
        ]
        for platform, found, name in cases:
            facts = {"platform": platform, "executable": "/own/python3.12", "prefix": "/own", "base_prefix": "/own"}
            with mock.patch.multiple(sys, **facts), mock.patch("shutil.which", found.get):
                given = _daemon.environment()
            self.assertEqual((given["GRAPEVINE_PYTHON"], given["GRAPEVINE_COMMAND"]), ("/own/python3.12", f"{name} -m grapevine"))


class Files(unittest.TestCase):
    def test_a_file_that_is_open_is_replaced_a_moment_later_or_kept(self):
        replace = os.replace
        with tempfile.TemporaryDirectory() as folder, mock.patch("time.sleep"), on_windows():
            path = Path(folder, "policy.safetensors")
            path.write_bytes(b"old")
            with mock.patch("os.replace", side_effect=PermissionError), self.assertRaises(PermissionError):
                files.write_whole(path, b"new")
            self.assertEqual((path.read_bytes(), os.listdir(folder)), (b"old", [path.name]))
            with mock.patch("os.replace", side_effect=[PermissionError, PermissionError, mock.DEFAULT], wraps=replace):
                files.write_whole(path, b"new")
            self.assertEqual((path.read_bytes(), os.listdir(folder)), (b"new", [path.name]))

    def test_paths_and_os_path_make_no_other_environment(self):
        here = Fingerprint([pathlib.PurePosixPath("levels/1.txt"), pathlib.PurePosixPath("/job/a/b"), posixpath, posixpath.join], "/job")
        values = [pathlib.PureWindowsPath(r"levels\1.txt"), pathlib.PureWindowsPath(r"C:\job\a\b"), ntpath, ntpath.join]
        with on_windows():
            self.assertEqual(Fingerprint(values, r"C:\job").digest, here.digest)

    def test_a_message_names_the_class_below_a_home_folder_with_a_space(self):
        said = r"In C:\a: C:\Users\Ada King\.grapevine\run\environments\0123456789abcdef\Walk-env.py cannot be made."
        self.assertEqual(with_class_names(said), r"In C:\a: Walk cannot be made.")
