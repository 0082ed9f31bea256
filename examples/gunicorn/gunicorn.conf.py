# SPDX-License-Identifier: MIT
# Threads do not survive fork(), so each worker starts its own. This also works with --preload.
def post_worker_init(worker: object) -> None:
    from app import actor, scheduler
    actor.start()
    scheduler.start()
