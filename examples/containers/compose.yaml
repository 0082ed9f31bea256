# SPDX-License-Identifier: MIT
# A web server on port 8080 of one host at a time. On each host of a LAN, with the image of a release:
#   podman load -i actord-*-image-amd64.tar && podman tag localhost/actord:VERSION localhost/actord
#   NODE=$(hostname) DEVICE=eth0 podman-compose up -d
# `docker` and `docker compose` take the same arguments. Multicast needs the host's network.
services:
  agent:
    image: localhost/actord
    command: [--name, "${NODE}", --group, web, --transport, "udp://239.255.77.77?iface=${DEVICE}"]
    network_mode: host
    volumes: [state:/var/lib/actord, socket:/run/actord]
    restart: always
  web:
    build: {context: ., dockerfile: web.Dockerfile}
    hostname: "${NODE}"
    network_mode: host
    volumes: [socket:/run/actord]
    depends_on: [agent]
    restart: always

volumes:
  state:
  socket:
