"""The recipe for the SQL guard in docs/stores/postgres.md, on a PostgreSQL of its own."""

import contextlib
import sys

from manual import PageTests, runs
from support import ROOT, HostTest

sys.path.append(str(ROOT))

from Benchmarks.servers import postgres


class PostgresPageTest(PageTests, HostTest):
    page = "docs/stores/postgres.md"

    def sql(self, statements):
        psql = [postgres.program("psql"), "--no-psqlrc", "--tuples-only", self.environment["DATABASE_URL"]]
        return self.run_to_end(*psql, "--command", statements).output().strip()

    def command(self):
        _, path = self.example()
        return [self.program(".venv-hosts/bin/python"), path]

    @runs("With Python and JavaScript", "python")
    def test_with_an_offset_the_guard_accepts_only_the_guard_token(self, _):
        url = postgres.start(self.enterContext(contextlib.ExitStack()))
        self.environment |= {"DLOCK_STORE": url, "DATABASE_URL": url, "DLOCK_TOKEN_OFFSET": "1000"}
        self.sql("CREATE TABLE orders AS SELECT 42 AS id, 'open' AS state")

        [recipe] = self.blocks
        self.blocks = [recipe.replace("guard_token", "token")]
        mistake = self.start(*self.command())
        self.wait_until("the refusal", mistake.has_ended)
        self.assertIn('does not hold "orders/42"', mistake.output())
        self.assertEqual(self.sql("SELECT state FROM orders"), "open")

        self.blocks = [recipe]
        self.run_to_end(*self.command())
        self.assertEqual(self.sql("SELECT state FROM orders"), "paid")
