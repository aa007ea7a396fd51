import TestSupport

#if ConfigurationSupport
    import Configuration
    import LockStores
    import TestSupport
    import Testing

    @testable import DistributedLocks

    /// Creates a `LockService` from a `ConfigReader` of swift-configuration. Environment variables have the names that
    /// the `dlock` command uses, bad settings fail at creation, and the store's URL and password are read as secrets.
    @Suite struct ConfigReaderTests {
        private func environment(_ variables: [String: String]) -> ConfigReader {
            ConfigReader(provider: EnvironmentVariablesProvider(environmentVariables: variables)).scoped(to: "dlock")
        }

        @Test func `The environment names the store as for the command, and each setting`() async throws {
            let folder = TemporaryFolder()
            let reader = environment([
                "DLOCK_STORE": folder.file("locks"), "DLOCK_TTL": "1m30s\n", "DLOCK_RELEASE_TIMEOUT": "2",
                "DLOCK_CLEANUP_TIMEOUT": "500ms", "DLOCK_LABEL": "shop", "DLOCK_TOKEN_OFFSET": "7",
            ])
            try await closing(try LockService(reader: reader)) { locks in
                let read = locks.configuration
                #expect(
                    [read.ttl, read.releaseTimeout, read.cleanupTimeout] == [
                        .seconds(90), .seconds(2), .milliseconds(500),
                    ]
                )
                #expect(read.tokenOffset == 7)
                let lease = try await locks.lock("a").acquire()
                let status = try await closing(try LockService(url: folder.file("locks"))) {
                    try await $0.status(of: "a")
                }
                #expect(status.holders.map(\.holder.label) == ["shop"])
                await lease.release()
            }
        }

        @Test func `The store may be local`() throws {
            let store = try StoreRegistry.standard.store(reader: environment(["DLOCK_STORE": "local"]))
            #expect(store.url == NamedStore.folder(FileStore.defaultDirectory()).url)
        }

        @Test func `A configuration file may have numbers, and settings that it omits keep the program's values`()
            throws
        {
            let provider = InMemoryProvider(values: [
                "store": "memory:", "ttl": 45, "releaseTimeout": 1.5, "tokenOffset": 9,
            ])
            var given = LockConfiguration()
            (given.cleanupTimeout, given.holder.label) = (.seconds(3), "mine")
            let read = try LockService(reader: ConfigReader(provider: provider), configuration: given).configuration
            #expect(
                [read.ttl, read.releaseTimeout, read.cleanupTimeout] == [
                    .seconds(45), .milliseconds(1_500), .seconds(3),
                ]
            )
            #expect(read.tokenOffset == 9 && read.holder.label == "mine")
        }

        @Test(
            arguments: [
                ([:], "names no store"), (["DLOCK_STORE": ""], "must not be empty"),
                (["DLOCK_STORE": "memory:", "DLOCK_TTL": "soon"], "ttl of the locks is \"soon\""),
                (["DLOCK_STORE": "memory:", "DLOCK_RELEASE_TIMEOUT": "0"], "releaseTimeout"),
                (["DLOCK_STORE": "memory:", "DLOCK_TOKEN_OFFSET": "-1"], "non-negative integer"),
                (["DLOCK_STORE": "redis://127.0.0.1", "DLOCK_TTL": "5ms"], "takes leases from 100 ms"),
            ] as [([String: String], String)]
        )
        func `A bad setting is refused when the service is created`(_ variables: [String: String], _ words: String)
            async
        {
            await expectError("invalid", saying: words) { try LockService(reader: environment(variables)) }
        }

        @Test func `The password reaches the store, and both it and the URL count as secrets`() throws {
            let reporter = Reporter()
            let provider = InMemoryProvider(values: ["store": "probe://", "password": "sesame"])
            let kind = StoreKind(
                name: "Probe",
                schemes: ["probe"],
                forms: [],
                example: "probe://",
                passwordVariable: "PROBE"
            ) {
                _,
                environment in
                NamedStore(url: "\(environment("PROBE") ?? "-") \(environment("NOT_SET_ANYWHERE") ?? "-")") { _ in
                    MemoryStore()
                }
            }
            let reader = ConfigReader(provider: provider, accessReporter: reporter)
            #expect(try StoreRegistry([kind]).store(reader: reader).url == "sesame -")
            #expect(reporter.areSecret.withLock { $0 } == [true, true])
        }

        private struct Reporter: AccessReporter {
            let areSecret = Shared<[Bool]>([])

            func report(_ event: AccessEvent) {
                if let value = try? event.result.get() { areSecret.withLock { $0.append(value.isSecret) } }
            }
        }
    }
#endif
