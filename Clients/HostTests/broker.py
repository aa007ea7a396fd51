"""What the tests of Celery share: a Redis of their own as the broker, a worker, and callers."""

from support import PROGRAMS, HostTest


class BrokerTest(HostTest):
    def setUp(self):
        super().setUp()
        socket = self.folder / "broker.socket"
        broker = self.start(self.program("redis-server"), "--port", "0", "--unixsocket", socket, "--save", "")
        self.wait_until("the broker's socket", socket.exists, needs=[broker])
        self.environment["CELERY_BROKER_URL"] = f"redis+socket://{socket}"
        self.environment["CELERY_RESULT_BACKEND"] = f"redis+socket://{socket}"

    def start_celery(self, app, *options):
        self.worker = self.start(self.program(".venv-hosts/bin/celery"), f"--app={app}", "worker", *options)

    def call(self, task, argument, count=1):
        return self.start(self.program(".venv-hosts/bin/python"), PROGRAMS / "celery_call.py", task, argument, count)
