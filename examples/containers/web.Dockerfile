# SPDX-License-Identifier: MIT
# A workload that runs only while the agent beside it leads: a web server that responds with its host's name.
FROM localhost/actord
USER root
RUN apt-get update && apt-get install -y --no-install-recommends busybox && rm -r /var/lib/apt/lists/*
USER nobody
WORKDIR /tmp
ENTRYPOINT ["actorctl", "run", "--"]
CMD ["sh", "-c", "hostname >index.html && exec busybox httpd -f -p 8080"]
