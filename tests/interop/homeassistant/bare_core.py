# SPDX-License-Identifier: MIT
"""bare_core.py DIRECTORY PORT: Home Assistant with nothing but MQTT, on the broker at that port of loopback.
It listens nowhere, and prints each change of an entity as a JSON line on standard error."""

import asyncio
import json
import sys
import types

from homeassistant import auth, bootstrap, config_entries, const, core, loader, setup


@core.callback
def print_change(event):
    state = event.data["new_state"]
    print(json.dumps([event.data["entity_id"], state and state.as_dict()], default=str), file=sys.stderr, flush=True)


def broker_entry(port):
    return config_entries.ConfigEntry(
        data={"broker": "127.0.0.1", "port": port, "protocol": "5"},
        discovery_keys=types.MappingProxyType({}),
        domain="mqtt",
        minor_version=1,
        options=None,
        source=config_entries.SOURCE_USER,
        subentries_data=None,
        title="test",
        unique_id=None,
        version=2,
    )


async def serve(directory, port):
    home = core.HomeAssistant(directory)
    home.bus.async_listen(const.EVENT_STATE_CHANGED, print_change)
    home.config.skip_pip = True
    for dependency in "http", "file_upload":  # marked as loaded, so that no server starts
        home.config.components.add(dependency)
    loader.async_setup(home)
    home.config_entries = config_entries.ConfigEntries(home, {})
    await bootstrap.async_load_base_functionality(home)
    home.auth = await auth.auth_manager_from_config(home, [], [])
    await setup.async_setup_component(home, "mqtt", {})
    await home.config_entries.async_add(broker_entry(port))
    await home.async_run()


if __name__ == "__main__":
    asyncio.run(serve(sys.argv[1], int(sys.argv[2])))
