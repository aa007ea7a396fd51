/// Locks in the text format of Prometheus (https://prometheus.io/docs/instrumenting/exposition_formats/).
struct PrometheusText {
    /// What is reported of one name.
    struct Subject: Sendable {
        let status: LockStatus
        let lastRun: OnceRun?
        var sequence: UInt64?
        var failure: HoldRecord?

        /// When the last failed attempt began. The mark counts too, since the history may lack an attempt.
        var lastFailureTime: UnixTime? {
            [failure?.began, lastRun.flatMap { $0.hasFailed ? $0.began : nil }].compactMap(\.self).max()
        }
    }

    private struct Gauge: Sendable {
        let name: String
        let help: String
        /// The value of a name at a time; `nil` if it has none.
        let value: @Sendable (Subject, UnixTime) -> String?
    }

    let subjects: [Subject]
    let now: UnixTime

    var text: String {
        let labels = subjects.map { Self.labels($0.status.name) }
        return Self.gauges.map { gauge in
            let samples = zip(subjects, labels).compactMap { subject, labels in
                gauge.value(subject, now).map { "\(gauge.name){\(labels)} \($0)\n" }
            }
            return "# HELP \(gauge.name) \(gauge.help)\n# TYPE \(gauge.name) gauge\n" + samples.joined()
        }.joined()
    }

    private static let gauges = [
        Gauge(name: "dlock_holders", help: "Number of holders.") { subject, _ in "\(subject.status.holders.count)" },
        Gauge(name: "dlock_waiters", help: "Number of waiters.") { subject, _ in "\(subject.status.waiters.count)" },
        Gauge(name: "dlock_oldest_holder_age_seconds", help: "How long the oldest holder has held the lock.") {
            // ZooKeeper knows only when a holder began to wait.
            age(of: $0.status.holders.compactMap { $0.holder.heldSince ?? $0.holder.waitingSince }, at: $1)
        },
        Gauge(name: "dlock_oldest_waiter_age_seconds", help: "How long the oldest waiter has waited.") {
            age(of: $0.status.waiters.compactMap(\.holder.waitingSince), at: $1)
        },
        Gauge(name: "dlock_last_run_timestamp_seconds", help: "When the last run of the job began.") { subject, _ in
            subject.lastRun.map { seconds($0.began) }
        },
        Gauge(name: "dlock_last_run_exit_code", help: "Exit code of the last run; -1 if it was interrupted.") {
            subject,
            _ in
            subject.lastRun.flatMap { run in run.end.map { "\($0.code)" } ?? (run.isInterrupted ? "-1" : nil) }
        },
        Gauge(name: "dlock_last_success_timestamp_seconds", help: "When the last run ended, if it succeeded.") {
            subject,
            _ in
            subject.lastRun?.end.flatMap { $0.code == 0 ? seconds($0.time) : nil }
        },
        Gauge(name: "dlock_last_failure_timestamp_seconds", help: "When the last failed run began.") { subject, _ in
            subject.lastFailureTime.map(seconds)
        },
        Gauge(name: "dlock_sequence", help: "The highest sequence number that has started.") { subject, _ in
            subject.sequence?.description
        },
    ]

    private static func age(of times: [UnixTime], at now: UnixTime) -> String {
        "\(((times.min().flatMap(now.age(of:)) ?? .zero).seconds * 1_000).rounded() / 1_000)"
    }

    private static func seconds(_ time: UnixTime) -> String { "\(time.microseconds.floored(by: 1_000_000))" }

    /// The format has escapes for only three characters. A name that needs others also gets its bytes, so that no two
    /// names have the same labels.
    private static func labels(_ name: LockName) -> String {
        var (value, isExact) = ("", name.isText)
        for scalar in name.text.unicodeScalars {
            switch scalar {
            case "\\": value += #"\\"#
            case "\"": value += #"\""#
            case "\n": value += #"\n"#
            case _ where isControl(scalar): (value, isExact) = (value + "\u{FFFD}", false)
            default: value.unicodeScalars.append(scalar)
            }
        }
        guard !isExact else { return "name=\"\(value)\"" }
        let bytes = String(hex: name.bytes)
        return "name=\"\(value)\",name_bytes=\"\(bytes)\""
    }
}
