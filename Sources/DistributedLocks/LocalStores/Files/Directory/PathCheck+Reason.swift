import SystemCLibrary

extension PathCheck.Weakness {
    /// The weakness and its remedy, for the path of a directory with locks.
    var reason: String {
        switch self {
        case .writable(let path):
            """
            other users can write to \(excerpt(path)), so they could move the locks away; chmod go-w it, or choose \
            another directory
            """
        case .foreign(let path, let user):
            """
            \(excerpt(path)) belongs to user \(user), who could move the locks away; choose a directory whose parents \
            all belong to root or to user \(geteuid()); \(SystemUser.advice(toActAs: user))
            """
        case .tooManyLinks(let path):
            "too many symbolic links lead to \(excerpt(path)); choose a directory with fewer links"
        }
    }
}
