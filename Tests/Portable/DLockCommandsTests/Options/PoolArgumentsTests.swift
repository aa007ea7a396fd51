import Testing

@testable import DLockCommands

/// `--one-of` takes a comma-separated list of a pool's resources, and expands no ranges. `looksLikeList` detects one
/// resource name that was probably meant as several, and must leave ordinary names alone.
@Suite struct PoolArgumentsTests {
    @Test(arguments: ["0-3", "gpu[0-3]", "rack-a[01-16]", "gpu0-gpu3", "0\u{2013}3", "0\u{FF0C}1", "# GPUs", "0..3"])
    func `A resource that is written as a range or another kind of list is detected`(_ resource: String) {
        #expect(PoolArguments(resources: [resource, "x"]).looksLikeList(resource))
    }

    @Test(arguments: ["gpu-0", "rack1-4", "rack1-slot2", "a100-80", "GPU-8f1c-22", "port[2]", "-", "3-1"])
    func `An ordinary resource name is not mistaken for a list`(_ resource: String) {
        #expect(!PoolArguments(resources: [resource]).looksLikeList(resource))
    }
}
