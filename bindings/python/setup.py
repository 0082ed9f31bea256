# SPDX-License-Identifier: MIT
"""The version is that of the C library, which build_library.py builds or finds."""
import pathlib
import sys
import tempfile

from setuptools import setup
from setuptools.command.build_ext import build_ext

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import build_library


class BuildWithLibrary(build_ext):
    def build_extension(self, ext):
        with tempfile.TemporaryDirectory() as scratch:
            ext.extra_compile_args, ext.extra_link_args = build_library.provide(pathlib.Path(scratch))
            self.force = True  # the library may have changed
            super().build_extension(ext)


build_library.require_packages()
setup(
    version=build_library.version(),
    cffi_modules=["build_binding.py:binding"],
    cmdclass={"build_ext": BuildWithLibrary},
    options={"bdist_wheel": {"py_limited_api": "cp39"}},
)
