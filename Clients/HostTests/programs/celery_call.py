"""Sends a task several times, and prints the results: celery_call.py TASK NAME COUNT"""

import sys

from celery import Celery

task, name, count = sys.argv[1:]
app = Celery()
calls = [app.send_task(task, [name]) for _ in range(int(count))]
for call in calls:
    print("result:", call.get())
