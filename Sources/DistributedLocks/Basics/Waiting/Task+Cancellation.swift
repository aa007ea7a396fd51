extension Task {
    /// The result of the task, which is cancelled when the caller is.
    package var resultPassingCancellation: Result<Success, Failure> {
        get async {
            await withTaskCancellationHandler {
                await result
            } onCancel: {
                cancel()
            }
        }
    }
}
