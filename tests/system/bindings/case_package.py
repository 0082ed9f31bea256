# SPDX-License-Identifier: MIT
"""The files of the installed package."""
from cases import case
from processes import ROOT
from programs import Puppet
from world import World


@case(seconds=1)
def package_has_licence(world: World) -> None:
    """The package includes the text of the project's licence."""
    Puppet(world, "one").expect("""
        from importlib import metadata
        [file.read_text() for file in metadata.files("libasyncactor") if file.name == "LICENSE"]
        """, [(ROOT / "LICENSE").read_text()])
