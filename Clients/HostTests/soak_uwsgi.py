"""The tests of uWSGI with threads enabled, which is its default since 2.0.27."""

import test_uwsgi


class UWSGIWithThreadsTest(test_uwsgi.UWSGITest):
    options = ("--enable-threads",)
