# SPDX-License-Identifier: MIT
# The agent and actorctl. ./release builds this image; to build it from the top of the sources:
#   docker build -t actord -f examples/containers/Dockerfile .
ARG BASE=debian:12-slim

FROM $BASE AS build
WORKDIR /src/actord
COPY debian debian
RUN apt-get update && apt-get install -y --no-remove --no-install-recommends dpkg-dev \
    && apt-get build-dep -y --no-remove --no-install-recommends ./
COPY . .
RUN dpkg-buildpackage -us -uc -b

FROM $BASE
COPY --from=build /src/actord_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-remove --no-install-recommends /tmp/actord_*.deb ca-certificates \
    && rm -r /tmp/actord_*.deb /var/lib/apt/lists/* && apt-get clean \
    && install -d -o nobody -g nogroup /run/actord /var/lib/actord
# The state directory keeps the epoch and `actorctl disable`. Other containers reach the agent through /run/actord.
ENV STATE_DIRECTORY=/var/lib/actord ACTORCTL_SOCKET=/run/actord/agent.sock
VOLUME /var/lib/actord
USER nobody
# The status 1 is `degraded`. An engine must not restart the only copy that works.
HEALTHCHECK --interval=10s --start-period=15s CMD actorctl check || test $? = 1
# The node's name is the container's host name, unless --name sets one.
ENTRYPOINT ["actord", "--listen", "/run/actord/agent.sock"]
