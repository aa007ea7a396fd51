import Testing

/// Tests that take the whole machine; they run one at a time.
@Suite(.serialized)
struct ScaleTests {}
