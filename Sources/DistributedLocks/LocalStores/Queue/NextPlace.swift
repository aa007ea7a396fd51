/// The place of a waiter that goes next, in a queue whose places are times of the server in microseconds.
///
/// Half of the time is before all ordinary waiters, and behind earlier waiters of this kind. Servers and earlier
/// versions take it for the place of a waiter that returns after an outage.
///
/// If the server's clock is set back, a later waiter of this kind can pass an earlier one.
package enum NextPlace {
    package static func at(_ serverTime: UnixTime) -> Int64 { max(1, serverTime.microseconds / 2) }
}
