import Foundation
import Glibc
import TestSupport

/// A second machine for tests of network faults: a Linux network namespace ("there"), joined to that of the tests
/// ("here") by a veth pair, the cable that a test can pull. The namespace ends with this object, or with the test
/// process.
package final class NetworkNamespace: Sendable {
    /// The address of the tests' end of the cable.
    package let address: String
    /// The address inside the namespace.
    package let ownAddress: String
    private let plugged = Shared(true)
    /// A sleeping process, since a namespace lives only as long as a process in it.
    private let keeper: ChildProgram
    /// The name of the cable's end here; there it is `eth0`.
    private let cable: String

    /// Makes one. Blocks for some milliseconds.
    ///
    /// Returns `nil` without root, or without the programs `ip`, `unshare` and `nsenter`.
    package init?() {
        guard getuid() == 0, let nothing = try? Descriptors.appending(to: "/dev/null") else { return nil }
        defer { close(nothing) }
        let words = ["unshare", "--net", "sleep", "1000000"]
        guard let keeper = try? ChildProgram(words, output: nothing, errors: nothing) else { return nil }
        let pid = Int(keeper.pid)
        // The pid selects a /30 subnet, so that concurrent namespaces get different addresses.
        let network = "10.\(200 + pid >> 14 & 31).\(pid >> 6 & 255)"
        let place = pid % 64 * 4
        self.keeper = keeper
        cable = "dlock\(pid)"
        address = "\(network).\(place + 1)"
        ownAddress = "\(network).\(place + 2)"
        blockUntil { !keeper.isRunning || Self.isApart(keeper.pid) }
        guard keeper.isRunning else { return nil }
        do {
            try run("link add \(cable) type veth peer name eth0 netns \(pid)")
            try run("address add \(address)/30 dev \(cable)")
            try run("link set \(cable) up")
            try runThere("address add \(ownAddress)/30 dev eth0")
            for interface in ["lo", "eth0"] { try runThere("link set \(interface) up") }
        } catch {
            return nil
        }
    }

    /// Whether a process has left the network of this one.
    private static func isApart(_ pid: Int32) -> Bool {
        func network(of process: String) -> String? {
            try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/ns/net")
        }
        return network(of: "\(pid)") != network(of: "self")
    }

    /// The prefix of a command line that runs a program in the namespace.
    package var words: [String] { ["nsenter", "--net=/proc/\(keeper.pid)/ns/net"] }

    private func run(_ words: String) throws {
        try ChildProgram.run(["ip"] + words.split(separator: " ").map(String.init))
    }

    private func runThere(_ words: String) throws {
        try ChildProgram.run(self.words + ["ip"] + words.split(separator: " ").map(String.init))
    }

    /// Whether the cable is plugged in there.
    package var isPlugged: Bool { plugged.withLock { $0 } }

    /// Takes the namespace's end of the cable down, or brings it up. Each machine still reaches its own address.
    package func setPlugged(_ isPlugged: Bool) async throws {
        try await blocking { [self] in try runThere("link set eth0 \(isPlugged ? "up" : "down")") }
        plugged.withLock { $0 = isPlugged }
    }

    /// The faults that a chaos test can inject into the namespace's network.
    package var faults: [ChaosFault] {
        [
            // Packets from the namespace vanish without an error.
            ChaosFault("the cable of a machine pulled") { [self] duration in
                try await blocking { [self] in try run("link set \(cable) down") }
                try await Task.sleep(for: duration)
                try await blocking { [self] in try run("link set \(cable) up") }
            },
            // The namespace has no route, so its programs get errors.
            ChaosFault("a machine without a network") { [self] duration in
                try await setPlugged(false)
                try await Task.sleep(for: duration)
                try await setPlugged(true)
            },
        ]
    }
}
