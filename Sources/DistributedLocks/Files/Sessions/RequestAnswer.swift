/// The first answer of the queue to a request.
enum RequestAnswer: Sendable {
    case granted(HeldClaim)
    /// In the queue or on its way there, with the contention, if it is known.
    case waiting(WaitSlot<HeldClaim>, Contention?)
    case refused(Contention)
    /// Programs with an earlier version of this package use the name, and cannot queue with this one.
    case barred(Contention)
}
