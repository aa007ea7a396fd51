/// The first answer of the queue to a request.
enum RequestAnswer: Sendable {
    case granted(HeldClaim)
    /// In the queue or on its way there, with the contention, if it is known.
    case waiting(WaitSlot<HeldClaim>, Contention?)
    case refused(Contention)
}
