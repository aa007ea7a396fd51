"""The examples of the guide to fencing tokens."""

import sqlite3
from datetime import UTC, datetime

from manual import PageTests, code_blocks, runs
from support import BUSY_EXIT_CODE, HostTest


class FencingPageTests(PageTests, HostTest):
    page = "docs/guides/fencing.md"

    def database(self, path=":memory:"):
        database = sqlite3.connect(path, isolation_level=None)
        self.addCleanup(database.close)
        return database

    def statement(self, heading):
        [statement] = code_blocks(self.page)[heading, "sql"]
        return statement

    @runs("Fencing tokens", "python", "js")
    def test_the_first_holder_cannot_write_after_the_second(self, language):
        program = self.run_to_end(*self.example())
        self.assertEqual(program.lines("saved:"), ["paid", "shipped"])
        self.assertEqual(program.lines("rejected:"), ["cancelled"])

    @runs("Fencing tokens", "sh")
    def test_the_statements_reject_the_token_of_an_earlier_command(self, language):
        self.write_script("ship.sh", 'echo "order $1: $2"')
        earlier, later = (int(self.run_to_end(*self.example()).lines("order 42:")[0]) for _ in range(2))
        create_fences, _, advance_fence, *_ = self.statement("Several rows or tables").split(";")
        for statement in (self.statement("Update"), self.statement("Upsert"), advance_fence):
            database = self.database()
            database.execute(create_fences)
            database.execute("CREATE TABLE orders (id INTEGER PRIMARY KEY, body TEXT, fence BIGINT)")
            database.execute("INSERT INTO orders (id) VALUES (42)")
            values = {"id": 42, "body": "shipped", "lock": "orders/42"}
            changes = [database.execute(statement, values | {"token": token}).rowcount for token in (earlier, later, later, earlier)]
            self.assertEqual(changes, [1, 1, 1, 0], statement)

    @runs("Fencing tokens", "python")
    def test_an_offset_lifts_the_tokens_above_those_of_another_store(self, language):
        self.run_to_end(*self.example())
        database = self.database(self.folder / "orders.db")
        self.assertEqual(database.execute("SELECT body FROM orders").fetchall(), [("shipped",)])
        highest_fence = 2**52
        database.execute("UPDATE orders SET fence = ?", [highest_fence])
        self.assertEqual(self.run_to_end(*self.example()).lines("saved:"), [])
        self.environment["DLOCK_TOKEN_OFFSET"] = str(highest_fence)
        self.assertEqual(self.run_to_end(*self.example()).lines("saved:"), ["paid", "shipped"])

    @runs("Changing the store", "sh")
    def test_a_job_a_slot_and_a_sequence_move_to_the_new_store(self, language):
        # The day of UTC has begun in Berlin too.
        day = str(datetime.now(UTC).date())
        _, commands = self.blocks[0].split("\n", 1)
        self.blocks = [commands.replace("2027-01-07", day)]
        self.run_to_end(*self.example())

        job = ["--once-each", "day", "--zone", "Europe/Berlin", "invoices"]
        self.assertNotIn(day, self.dlock("run", *job, "--", "printenv", "DLOCK_PERIOD_START").stdout)
        self.assertEqual(self.dlock("run", "--slot", "v42", "migrate", "--", "false").returncode, 0)
        self.assertEqual(self.dlock("run", "--sequence", "411", "deploy", "--", "true").returncode, BUSY_EXIT_CODE)

    def test_a_read_that_raises_the_fence_keeps_an_earlier_holder_from_writing(self):
        database = self.database()
        database.execute("CREATE TABLE orders (id INTEGER PRIMARY KEY, body TEXT, fence BIGINT)")
        database.execute("INSERT INTO orders (id, body) VALUES (42, 'paid')")
        earlier, later = ({"id": 42, "body": "shipped", "token": token} for token in (1, 2))
        reads = [database.execute(self.statement("Read, then write"), holder).fetchall() for holder in (earlier, later, earlier)]
        self.assertEqual(reads, [[("paid",)], [("paid",)], []])
        writes = [database.execute(self.statement("Update"), holder).rowcount for holder in (earlier, later)]
        self.assertEqual(writes, [0, 1])
