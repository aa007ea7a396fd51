import DistributedLocks
import Testing

@Suite struct PathTextTests {
    @Test func `The parts of a path are those between its slashes, whatever sign a part begins with`() {
        #expect("/a//b/".allPathParts == ["", "a", "", "b", ""])
        #expect("/a//b/".pathParts == ["a", "b"])
        #expect("/\u{301}a/\u{301}b".pathParts == ["\u{301}a", "\u{301}b"])
        #expect("".pathParts.isEmpty && "".allPathParts == [""])
    }

    @Test func `A path is absolute if its first byte is a slash`() {
        #expect("/".isAbsolutePath && "/\u{301}a".isAbsolutePath)
        #expect(!"".isAbsolutePath && !"a/".isAbsolutePath)
    }
}
