# SPDX-License-Identifier: MIT
# A web application whose periodic job runs in one worker only: gunicorn --workers 4 app:application
import os
import time
from typing import Any

from apscheduler.schedulers.background import BackgroundScheduler
from libasyncactor import Actor, Role

actor = Actor(os.environ.get("ACTOR_URL", "local:"), group="scheduler", cycle=2, gap=0.3, lease=1.5)
scheduler = BackgroundScheduler(timezone="UTC")


@scheduler.scheduled_job("cron", second="*/2")
def report() -> None:
    if actor.may_act(Role.STEADY, 0.5):  # the job takes less than 0.5 s
        print("report", int(time.time()), os.getpid(), actor.epoch, flush=True)


def application(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [f"{actor.steady_leader} runs the job\n".encode()]
