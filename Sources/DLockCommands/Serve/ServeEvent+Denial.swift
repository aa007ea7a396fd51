extension ServeEvent {
    /// This event, with the advice at the end of its message if it ends a request that the store has denied.
    func addingToDenial(_ advice: String?) -> ServeEvent {
        guard let advice, case .ended(let id, let failure?, let isPending) = self, failure.kind == "denied" else {
            return self
        }
        return .ended(id: id, ServeFailure(failure, adding: advice), isPending: isPending)
    }
}

extension ServeFailure {
    fileprivate init(_ failure: ServeFailure, adding advice: String) {
        kind = failure.kind
        message = "\(failure.message); \(advice)"
    }
}
