/// The facet of a store whose names live on several servers. Their leases are renewed server by server, so that a
/// silent server does not hold up the answers of the others.
package protocol ServerNaming: LockStore {
    /// The server that has a name now; `nil` if one server has all names, or if that is not known.
    func server(of name: LockName) -> String?
}
