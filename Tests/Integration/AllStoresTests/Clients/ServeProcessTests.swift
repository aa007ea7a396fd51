import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// The pipes, the owner and the guard of `dlock serve`.
@Suite(.timeLimit(.minutes(10))) struct ServeProcessTests {
    // MARK: The pipes

    @Test func `An owner that does not read keeps its lease, and misses no answer`() async throws {
        try await ClientScene.with(.redis) { scene in
            let serve = try ServeProcess(scene.url, script: #""$DLOCK" serve | cat"#)
            try await serve.event("hello", of: nil)
            let first = try await serve.hold(["first"], ["ttl_seconds": ClientScene.shortLease / .seconds(1)])
            let reader = try await Descendant("cat", of: serve.process.pid)
            try await reader.pause()
            // Their errors are more than a pipe takes.
            let badLines = Array(repeating: "?", count: 2_000)
            serve.process.send(badLines.joined(separator: "\n"))
            let second = try serve.request(["second"])
            try await withCleanup(reader.resume) {
                try await waitUntil("the second hold") {
                    try await scene.service.status(of: "second").holders.count == 1
                }
                try await Task.sleep(for: ClientScene.shortLease)
                try await scene.expectBusy("first")
            }
            try await serve.event("held", of: second)
            try await serve.event("renewed", of: first)
            try await serve.release(first, second)
            #expect(try serve.events(of: nil).count { $0.event == "error" } == badLines.count)
            try await serve.close()
        }
    }

    /// The flood has locks, jobs in a time zone, bad lines and long ones. The lease allows for a busy machine, so
    /// `RequestLinesTests` and `RequestInputTests` check the limits of the event loop and the back-pressure.
    @Test func `A short lease survives a flood of requests whose answers nobody reads`() async throws {
        try await ClientScene.with(.redis) { scene in
            let program = LanguageClient.python.running("\(LanguageClient.peers)/flooder.py")
            let arguments = [CommandLineTool.path, "\(ClientScene.shortLease / .seconds(1))"]
            let owner = try PeerProcess(["env", "DLOCK_STORE=\(scene.url)"] + program + arguments)
            try await owner.line("held")
            try await Task.sleep(for: ClientScene.shortLease)
            try await scene.expectBusy("first")
            owner.send()
            #expect(try await owner.line("result") == "complete")
            try await owner.finished()
        }
    }

    /// A named pipe that is open for both directions is the owner's end too.
    @Test func `The event loop reads a socket, and leaves the flags of a named pipe alone`() async throws {
        try await ClientScene.with(.redis) { scene in
            let folder = TemporaryFolder()
            let script = #"exec 4<&0; mkfifo "$PIPE"; exec 3<>"$PIPE"; cat <&4 >&3 & "$DLOCK" serve <&3 & wait"#
            let onSocket = try ServeProcess(scene.url)
            let onPipe = try ServeProcess(scene.url, script: script, environment: ["PIPE": folder.file("pipe")])
            try await onSocket.release(onSocket.hold(["job"]))
            try await onPipe.release(onPipe.hold(["job"]))
            let child = try await Descendant("dlock", of: onPipe.process.pid)
            #expect(try inputFlags(of: onSocket.process.pid) & O_NONBLOCK != 0)
            #expect(try inputFlags(of: child.pid) & O_NONBLOCK == 0)
            try await onSocket.close()
            onPipe.process.closeInput()
            try await onPipe.process.kill()
            try await child.waitForEnd()
        }
    }

    private func inputFlags(of pid: Int32) throws -> Int32 {
        let lines = String(decoding: Descriptors.contents("/proc/\(pid)/fdinfo/0"), as: UTF8.self).split(
            separator: "\n"
        )
        let flags = try #require(lines.first { $0.hasPrefix("flags:\t") }?.dropFirst(7))
        return try #require(Int32(flags, radix: 8))
    }

    /// `dlock serve` is stopped meanwhile, so that it finds the line and the end together.
    @Test(arguments: [TestedStore.folder, .redis], [false, true])
    func `The outcome of a job is recorded if it is the owner's last line`(_ store: TestedStore, ownerDies: Bool)
        async throws
    {
        try await ClientScene.with(store) { scene in
            let serve = try ServeProcess(scene.url, script: ServeProcess.belowShell)
            try await serve.hold(["job"], ["op": "once", "slot": "v1"])
            let child = try await Descendant("dlock", of: serve.process.pid)
            try await child.pause()
            // More than one read, and more lines than the event loop handles.
            serve.process.send(String(repeating: "\n", count: 50_000) + #"{"op":"release","id":1,"outcome":"failed"}"#)
            if ownerDies {
                try await serve.process.kill()
            } else {
                serve.process.closeInput()
            }
            child.resume()
            try await child.waitForEnd()
            #expect(try await scene.service.lock("job").lastRun()?.end?.code == 1)
        }
    }

    @Test func `A job that a dead owner has left unread keeps its slot`() async throws {
        try await ClientScene.with(.folder) { scene in
            let serve = try ServeProcess(scene.url, script: ServeProcess.belowShell)
            let other = try await serve.hold(["other"])
            let child = try await Descendant("dlock", of: serve.process.pid)
            try await child.pause()
            let job = try serve.request(["job"], ["op": "once", "slot": "v1"])
            try await serve.process.kill()
            child.resume()
            try await child.waitForEnd()
            try await serve.event("ended", of: other)
            #expect(try serve.events(of: job).isEmpty)
            #expect(try await scene.service.lock("job").lastRun() == nil)
        }
    }

    @Test(arguments: [TestedStore.folder, .redis])
    func `The end of the input releases the locks although no thread can start`(_ store: TestedStore) async throws {
        let library = try await blocking { try PreloadedLibrary("no-threads.c") }
        defer { withExtendedLifetime(library) {} }
        try await ClientScene.with(store) { scene in
            let folder = TemporaryFolder()
            var environment = library.environment
            environment["NO_THREADS_IF_EXISTS"] = folder.file("limit")
            let serve = try ServeProcess(scene.url, environment: environment)
            let id = try await serve.hold(["job"])
            try #require(mkdir(folder.file("limit"), 0o700) == 0)
            try await serve.close()
            #expect(try await serve.event("ended", of: id).error == nil)
            try await scene.takeTurn("job")
        }
    }

    @Test(arguments: [nil, "no-pidfd.c"])
    func `The owner's death ends the reading on the event loop`(preloaded: String?) async throws {
        let library = try await blocking { try preloaded.map(PreloadedLibrary.init) }
        defer { withExtendedLifetime(library) {} }
        try await ClientScene.with(.redis) { scene in
            let environment = library?.environment ?? [:]
            let serve = try ServeProcess(scene.url, script: ServeProcess.belowShell, environment: environment)
            try await serve.hold(["job"])
            let child = try await Descendant("dlock", of: serve.process.pid)
            try await serve.process.kill()
            try await child.waitForEnd()
            try await scene.takeTurn("job")
        }
    }

    @Test(arguments: [TestedStore.folder, .redis])
    func `Bad and overlong lines get errors, and end no hold`(_ store: TestedStore) async throws {
        try await ClientScene.with(store) { scene in
            let serve = try ServeProcess(scene.url)
            let id = try await serve.hold(["job"])
            let release = #"{"op":"release","id":\#(id)}"#
            let padding = String(repeating: " ", count: 1 << 20)
            let badLines = [
                "release", "\0", "[]", String(release.dropLast()), release + release,
                #"{"op":"unlock","id":\#(id)}"#,
                #"{"op":"release","id":\#(id),"force":true}"#,
                #"{"op":"acquire","id":\#(id),"names":["other"],"clock":0}"#,
                #"{"op":"acquire","id":\#(id)}"#,
                String(repeating: "[", count: 100_000),
                release + padding, padding + release,
            ]
            try await blocking { serve.process.send(badLines.joined(separator: "\n\n")) }
            let wrong = try serve.request(["other"], ["colour": "red"])
            #expect(try await serve.event("ended", of: wrong).error == "invalid")

            #expect(try serve.events(of: nil).compactMap(\.error) == badLines.map { _ in "invalid" })
            #expect(try serve.events(of: id).map(\.event) == ["held"])
            try await scene.expectBusy("job")
            try await serve.release(id)
            try await serve.close()
        }
    }

    @Test func `The end of the input releases holds and withdraws waiters`() async throws {
        try await ClientScene.with(.redis) { scene in
            let rival = try await scene.service.lock("busy").acquire(timeout: waitTimeout)
            let serve = try ServeProcess(scene.url)
            try await serve.hold(["job"])
            try serve.request(["busy"])
            try await scene.waitForWaiters(1, of: "busy")
            try await serve.close()
            try await scene.takeTurn("job")
            try await scene.waitForWaiters(0, of: "busy")
            #expect(await rival.release() == .released)
        }
    }

    @Test func `A bad URL gets an error without its password, in place of hello`() async throws {
        let serve = try ServeProcess("nosuchstore://alice:hunter2@127.0.0.1")
        #expect(try await serve.process.status() != 0)
        let events = try serve.events(of: nil)
        #expect(events.map(\.event) == ["error"])
        #expect(events.first?.error == "invalid")
        #expect(!(serve.process.output + serve.process.errors).contains("hunter2"))
        let problem = try #require(events.first?.urlProblem)
        #expect(events.first?.message == problem + " (from DLOCK_STORE)")
    }

    @Test func `A denial names the enclosing dlock that has removed the password`() async throws {
        try await TestRedisServer.with(.system, .init(password: "sesame")) { server in
            let serve = try ServeProcess(
                server.url,
                script: #"exec "$DLOCK" run outer -- "$DLOCK" serve"#,
                environment: ["DLOCK_REDIS_PASSWORD": "sesame"]
            )
            let ended = try await serve.answer(to: serve.request(["job"]))
            #expect(ended.error == "denied" && ended.message?.contains("an enclosing dlock removes") == true)
            try await serve.close()
        }
    }

    @Test(arguments: ["redis://", "zookeeper://", "postgres://app@"])
    func `Behind a request that waits for a server, others fail with the cause`(scheme: String) async throws {
        let serve = try ServeProcess("\(scheme)127.0.0.1:\(try Descriptors.freePort())/1?connect-wait=1h")
        let first = try serve.request(["job"])
        for timeout in [0, 3] {
            let ended = try await serve.answer(to: serve.request(["job"], ["timeout_seconds": timeout]))
            #expect(ended.error == "unreachable")
            #expect(ended.message?.contains("earlier request") == false, "\(ended)")
        }
        try await serve.release(first)
        try await serve.close()
    }

    // MARK: The owner

    @Test func `The status shows the owner and its program`() async throws {
        let tool = CommandLineTool()
        let serve = try ServeProcess(tool.store, script: ServeProcess.belowShell)
        try await serve.hold(["plain"])
        try await serve.hold(["labelled"], ["label": "nightly report"])
        let holders = try await tool.status("plain").holders + tool.status("labelled").holders
        #expect(holders.map(\.pid) == [serve.process.pid, serve.process.pid])
        #expect(holders.map(\.label) == ["sh", "nightly report"])
        let child = try await Descendant("dlock", of: serve.process.pid)
        serve.process.closeInput()
        try await child.waitForEnd()
    }

    /// With a killed `dlock serve`, it is the guard that watches the owner.
    @Test(arguments: [nil, "no-pidfd.c", "no-linux-extras.c"], [false, true])
    func `The owner's death frees its lock although the input stays open`(preloaded: String?, isKilled: Bool)
        async throws
    {
        let library = try await blocking { try preloaded.map(PreloadedLibrary.init) }
        defer { withExtendedLifetime(library) {} }
        try await ClientScene.with(.folder) { scene in
            let environment = library?.environment ?? [:]
            let serve = try ServeProcess(scene.url, script: ServeProcess.belowShell, environment: environment)
            try await serve.hold(["job"])
            let child = try await Descendant("dlock", of: serve.process.pid)
            let lockGuard = try await child.lockGuard()
            if isKilled { try await child.kill() }
            try await scene.expectBusy("job")

            try await serve.process.kill()
            try await scene.takeTurn("job")
            for process in [child, lockGuard] { try await process.waitForEnd() }
            serve.process.closeInput()
        }
    }

    // MARK: The guard

    @Test func `dlock serve and its guard ignore the signals of terminals and service managers`() async throws {
        try await ClientScene.with(.folder) { scene in
            let serve = try ServeProcess(scene.url)
            try await serve.hold(["job"])
            let lockGuard = try await Descendant("lock-guard", of: serve.process.pid)
            for signal in [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP] {
                serve.process.signal(signal)
                sendSignal(signal, to: lockGuard.pid)
            }
            try await serve.hold(["later"])
            try await serve.process.kill()
            for name in ["job", "later"] { try await scene.expectBusy(name) }
            serve.process.closeInput()
            for name in ["job", "later"] { try await scene.takeTurn(name) }
        }
    }

    /// A waiter would notice by itself only after five minutes.
    @Test func `Waiters go on when the folder is deleted under a guarded holder`() async throws {
        try await ClientScene.with(.folder) { scene in
            let serve = try ServeProcess(scene.url)
            let id = try await serve.hold(["job"])
            let waiter = try await scene.service.lock("job").queue()
            // Only a wait of over 100 ms ends with a look at the folder. A shorter one can get the lock in the moved
            // folder, and is then told of its loss.
            try await Task.sleep(for: .milliseconds(150))
            // In one step, since the processes make new files at once.
            try FileManager.default.moveItem(atPath: scene.url, toPath: scene.url + ".old")
            try await waitForSuccess(of: "rm") { try await PeerProcess(["rm", "-rf", scene.url + ".old"]).finished() }
            #expect(try await serve.event("lost", of: id).reason == "removed")
            let result = try await waiter.value.release()
            #expect(result == .released, "\(result)")
            #expect(try await serve.end(id).error == "lost")

            // A lock in the new folder is guarded too.
            try await serve.hold(["job"])
            try await serve.process.kill()
            try await scene.expectBusy("job")
            serve.process.closeInput()
            try await scene.takeTurn("job")
        }
    }
}
