# SPDX-License-Identifier: MIT
# A web server on port 8080 of one host at a time. On each host of a LAN, with the image of a release:
#   podman load -i actord-*-image-amd64.tar && podman tag localhost/actord:VERSION localhost/actord
#   systemctl start podman.socket && export DOCKER_HOST=unix:///run/podman/podman.sock
#   NODE=$(hostname) DEVICE=eth0 docker-compose up -d
# With Docker, write `docker` for `podman`, and leave out the second line.
# Multicast needs the host's network, which podman-compose 1.0.3 (Debian 12) cannot use.
services:
  web:
    build: {context: ., dockerfile: web.Dockerfile}
    command: [--group, web, --transport, "udp://239.255.77.77?iface=${DEVICE}",
              --, sh, -c, "hostname >index.html && exec busybox httpd -f -p 8080"]
    hostname: "${NODE}"
    network_mode: host
    volumes: [state:/var/lib/actord]
    stop_grace_period: 20s # more than the hand-over and --grace together
    restart: always

volumes:
  state:
