"""Sends a task several times, and prints the results: celery_call.py TASK ARGUMENT COUNT"""

import sys

from celery import Celery

task, argument, count = sys.argv[1:]
app = Celery()
calls = [app.send_task(task, [argument]) for _ in range(int(count))]
for call in calls:
    print("result:", call.get())
