"""The recipes of docs/operating/monitoring.md. Python has the real libraries, and JavaScript has stand-ins for them."""

import json
import shutil
from collections import Counter
from pathlib import Path

from manual import PageTests, runs
from support import ROOT, HostTest

PROMETHEUS = "Metrics for Prometheus"
STAND_INS = {"prom-client": "prom-client.js", "@opentelemetry/api": "opentelemetry.js"}

# A lock, a busy lock, a loss, a job that runs and is then skipped, and a job that fails.
PYTHON_WORK = """
from contextlib import suppress
from distributed_locks import LockBusyError, LockLostError, testing

with testing.isolated(locks) as store:
    locks.acquire("a").release()
    store.busy("b")
    with suppress(LockBusyError):
        locks.acquire("b", timeout=0)
    with suppress(LockLostError), locks.lock("c"):
        store.lose("c")
    for _ in range(2):
        locks.once("d", each="day").run(lambda: None)
    with suppress(ZeroDivisionError):
        locks.once("e", each="day").run(lambda: 1 / 0)
    store.flush_events()
"""
JAVASCRIPT_WORK = """
import { isolated } from "swift-distributed-locks";

const store = await isolated(locks);
await locks.withLock("a", () => {});
await store.busy("b");
await locks.tryAcquire("b");
await locks.withLock("c", () => store.lose("c")).catch(() => {});
for (let call = 0; call < 2; call++) await locks.once("d", { each: "day" }, () => {});
await locks.once("e", { each: "day" }, () => Promise.reject(new Error("broken"))).catch(() => {});
await store.close();
"""
WAITS = {("lock", "acquired"): 2, ("lock", "busy"): 1, ("job", "acquired"): 2, ("job", "already_done"): 1}
RUNS = {("succeeded",): 1, ("failed",): 1}

# Python's programs print their results as the stand-ins do.
PRINT_REGISTRY = """
import json
from prometheus_client import REGISTRY

for family in REGISTRY.collect():
    for sample in family.samples:
        if sample.name.startswith("lock_") and sample.name.endswith(("_count", "_total")):
            for _ in range(int(sample.value)):
                print("sample:", json.dumps([sample.name.removesuffix("_count"), list(sample.labels.values())]))
"""
START_SDK = """
from opentelemetry import metrics, trace
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

reader, exporter = InMemoryMetricReader(), InMemorySpanExporter()
metrics.set_meter_provider(MeterProvider(metric_readers=[reader]))
trace.set_tracer_provider(TracerProvider())
trace.get_tracer_provider().add_span_processor(SimpleSpanProcessor(exporter))
request = trace.get_tracer("test").start_as_current_span("request")
parent = request.__enter__().get_span_context()
"""
PRINT_SDK = """
import json

for metric in reader.get_metrics_data().resource_metrics[0].scope_metrics[0].metrics:
    for point in metric.data.data_points:
        for _ in range(getattr(point, "count", None) or point.value):
            print("sample:", json.dumps([metric.name, list(point.attributes.values())]))
for span in exporter.get_finished_spans():
    assert span.parent == parent
    print("span:", span.name, span.attributes["lock.name"], span.attributes["lock.outcome"])
request.__exit__(None, None, None)
"""


class MonitoringPageTest(PageTests, HostTest):
    page = "docs/operating/monitoring.md"

    def run_recipe(self, python_before, python_after):
        [recipe] = self.blocks
        if self.language == "python":
            self.blocks = [python_before + recipe + PYTHON_WORK + python_after]
            _, path = self.example()
            return self.run_to_end(self.program(".venv-hosts/bin/python"), path)
        for package, file in STAND_INS.items():
            folder = self.folder / "node_modules" / package
            folder.mkdir(parents=True)
            shutil.copy(Path(__file__).with_name("stand-ins") / file, folder)
            (folder / "package.json").write_text(json.dumps({"type": "module", "main": file}))
        self.blocks = [recipe + JAVASCRIPT_WORK]
        return self.run_to_end(*self.example())

    def counts(self, program):
        """For each metric, how many samples each list of labels has."""
        counts = {}
        for line in program.lines("sample:"):
            name, labels, *_ = json.loads(line)
            counts.setdefault(name, Counter())[tuple(labels)] += 1
        return counts

    @runs(PROMETHEUS, "python", "js")
    def test_prometheus_counts_waits_holds_losses_and_runs(self, _):
        expected = {
            "lock_acquire_seconds": WAITS,
            "lock_hold_seconds": {("lock",): 2, ("job",): 2},
            "lock_losses_total": {(): 1},
            "lock_job_runs_total": RUNS,
        }
        self.assertEqual(self.counts(self.run_recipe("", PRINT_REGISTRY)), expected)

    @runs(PROMETHEUS, "python")
    def test_the_shop_has_the_same_recipe(self, _):
        recipe = self.blocks[0].split("\n", 1)[1].split("\n\nlocks = ")[0]
        self.assertIn(recipe, (ROOT / "Examples/python/shop/metrics.py").read_text())

    @runs("OpenTelemetry", "python", "js")
    def test_opentelemetry_gets_the_same_and_a_span_for_each_stage(self, _):
        program = self.run_recipe(START_SDK, PRINT_SDK)
        holds = {("lock", "released"): 1, ("lock", "lost"): 1, ("job", "succeeded"): 1, ("job", "failed"): 1}
        expected = {"lock.acquire": WAITS, "lock.hold": holds, "lock.losses": {(): 1}, "lock.job.runs": RUNS}
        self.assertEqual(self.counts(program), expected)
        spans = program.lines("span:")
        self.assertEqual(spans[:3], ["lock.acquire a acquired", "lock.hold a released", "lock.acquire b busy"])
        self.assertEqual(len(spans), 10)
