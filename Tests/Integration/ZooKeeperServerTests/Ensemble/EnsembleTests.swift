import Testing

/// What happens to servers of an ensemble, and between them.
@Suite(.timeLimit(.minutes(10))) struct EnsembleTests {}
