import Testing

@testable import DLockCommands

@Suite struct PoolArgumentsTests {
    @Test(arguments: ["0-3", "gpu[0-3]", "rack-a[01-16]", "gpu0-gpu3", "0\u{2013}3", "0\u{FF0C}1", "# GPUs", "0..3"])
    func `Another notation of a list is noticed`(_ resource: String) {
        #expect(PoolArguments(resources: [resource, "x"]).looksLikeList(resource))
    }

    @Test(arguments: ["gpu-0", "rack1-4", "rack1-slot2", "a100-80", "GPU-8f1c-22", "port[2]", "-", "3-1"])
    func `An ordinary name is not`(_ resource: String) {
        #expect(!PoolArguments(resources: [resource]).looksLikeList(resource))
    }
}
