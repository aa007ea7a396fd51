/// A reference that does not keep its object.
struct WeakReference {
    private weak let object: AnyObject?

    init(_ object: AnyObject) {
        self.object = object
    }

    /// Whether other references keep the object.
    var isAlive: Bool { object != nil }
}
