# SPDX-License-Identifier: MIT
# The image of actord with a web server, which compose.yaml gives to actord as its command.
FROM localhost/actord
USER root
RUN apt-get update && apt-get install -y --no-remove --no-install-recommends busybox && rm -r /var/lib/apt/lists/*
USER nobody
WORKDIR /tmp
