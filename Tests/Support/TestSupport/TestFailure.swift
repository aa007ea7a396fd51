/// Something that a test needs has failed: a program, a server, a connection or a file.
package struct TestFailure: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) {
        self.description = description
    }
}
