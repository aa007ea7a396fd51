import DistributedLocks
import Foundation
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks

/// The PostgreSQL client's login, without a server. A server must not be able to skip its SCRAM proof or to get a
/// clear-text password over an unprotected network. Login errors are classified as denied, temporary (`passing`) or
/// full.
@Suite struct LoginTests {
    private func login(isLocal: Bool = false) -> Login { Login(.usual, isLocal: isLocal, nonce: "abc") { "secret" } }
    /// An authentication message: 0 is OK, 3 asks for a clear-text password, and 10, 11 and 12 are the start, the
    /// challenge and the final message of SASL.
    private func step(_ kind: Int32, _ text: String = "") -> BackendMessage {
        .authentication(kind: kind, Array(text.utf8))
    }

    @Test func `SCRAM computes the example of RFC 7677`() throws {
        var scram = SCRAM(user: "user", password: "pencil", nonce: "rOprNGfwEbeRWgbNEkqO", binding: .unsupported)
        let nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
        let answer = try scram.finalMessage(for: "\(nonce),s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")
        #expect(answer == "c=biws,\(nonce),p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")
        #expect(scram.isProven(by: "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))
        #expect(!scram.isProven(by: "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))
    }

    @Test(arguments: ["r=xyz,s=QQ==,i=1", "r=abcd,s=,i=1", "r=abcd,s=QQ==,i=0", "r=abcd,s=QQ==,i=1000001", ""])
    func `An invalid SCRAM challenge is refused`(_ challenge: String) throws {
        var login = login()
        _ = try login.received(step(10, "SCRAM-SHA-256\0\0"))
        #expect(throws: ConnectionFailure.self) { try login.received(step(11, challenge)) }
    }

    @Test func `A server cannot skip its SCRAM proof, or change to a weaker method`() throws {
        for last in [step(0), step(12, "v="), step(3), .ready] {
            var login = login(isLocal: true)
            _ = try login.received(step(10, "SCRAM-SHA-256\0\0"))
            _ = try login.received(step(11, "r=abcd,s=QQ==,i=1"))
            #expect(throws: ConnectionFailure.self) { try login.received(last) }
        }
    }

    @Test(arguments: [
        ("password authentication failed for user 'app'", true), ("Tenant or user not found", true),
        ("failed to authenticate with backend using SCRAM", true), ("Couldn't connect to compute node", false),
        ("(ENOTFOUND) tenant/user postgres.abc not found", true),
    ])
    func `A proxy's internal error denies the login only if its text says so`(_ message: String, isDenial: Bool) {
        let failure = PostgresError(code: "XX000", message: message).loginFailure(needsSASLprep: false)
        #expect(failure.kind == (isDenial ? .denied : .passing) && failure.mayBeDenial != isDenial)
    }

    @Test(arguments: [
        ("crdb_version", "v24", "CockroachDB"), ("server_version", "15.2-YB-2025.1.0.0-b0", "YugabyteDB"),
    ])
    func `The login refuses CockroachDB and YugabyteDB by name`(_ name: String, _ value: String, _ product: String)
        throws
    {
        var login = login()
        _ = try login.received(step(0))
        let failure = #expect(throws: ConnectionFailure.self) { try login.received(.parameter(name, value)) }
        #expect(failure?.reason.contains(product) == true)
    }

    @Test func `A clear-text password leaves this machine only with TLS`() throws {
        var (remote, local) = (login(), login(isLocal: true))
        #expect(throws: ConnectionFailure.self) { try remote.received(step(3)) }
        #expect(try local.received(step(3)) == .send(ByteBuffer(string: "p\0\0\0\u{B}secret\0")))
    }

    @Test(arguments: [
        ("sslmode=prefer", false), ("sslmode=require", false), ("sslmode=verify-full", true),
        ("sslmode=require&sslrootcert=/ca", true), ("require_auth=password", true),
    ])
    func `Another machine gets a clear-text password only if it is verified, or the URL says so`(
        _ query: String,
        isSent: Bool
    ) throws {
        let url = "postgres://app@db/shop?\(query)"
        let configuration = try PostgresConfiguration(url: url, fallbackPasswordVariable: nil) { _ in nil }
        var login = Login(configuration, isLocal: false, nonce: "abc") { "secret" }
        var withoutTLS = login
        #expect(throws: ConnectionFailure.self) { try withoutTLS.received(step(3)) }
        login.certificate = [1]
        guard !isSent else {
            #expect(try login.received(step(3)) == .send(ByteBuffer(string: "p\0\0\0\u{B}secret\0")))
            return
        }
        let failure = #expect(throws: ConnectionFailure.self) { try login.received(step(3)) }
        #expect(failure?.kind == .denied && failure?.reason.contains("sslmode=verify-full") == true)
    }

    /// Bytes that come with the answer are not protected by TLS, so anyone on the path could have written them.
    @Test(arguments: [("S", true), ("SR\0\0\0\u{8}\0\0\0\0", false), ("N", false), ("Eforged", false)])
    func `TLS begins only if the server answers the TLS request with the single byte S`(
        _ answer: String,
        isAccepted: Bool
    ) {
        struct Sink: Transport {
            func write(_ bytes: ByteBuffer) {}
            func close() {}
            func startTLS() {}
        }
        let connection = PostgresConnection(on: Sink(), .required, login())
        var failure: ConnectionFailure?
        connection.onEnd = { failure = $0 }
        connection.received(ByteBuffer(string: answer))
        #expect(connection.usesTLS == isAccepted && (failure == nil) == isAccepted)
        #expect(failure?.reason.contains("forged") != true)
    }

    @Test(arguments: ["max_user_client_connections", "max_db_client_connections"])
    func `A pooler's limit for a user or a database counts as a full server`(_ setting: String) {
        let error = PostgresError(code: "08P01", message: "client connections exceeded (\(setting))")
        #expect(error.loginFailure(needsSASLprep: false).isFull)
    }
}
