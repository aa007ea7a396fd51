/// A deliberate mistake of users and their processes, to see that it is found, whatever the store.
public enum UserFlaw: String {
    /// The clocks of processes run at half speed, so that users rely on their leases for too long.
    case slowClock
    /// A holder that has lost its lock goes on as if it still held the lock.
    case carriesOn
    /// A lock is never released.
    case keepsForEver
}
