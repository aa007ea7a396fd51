/// The former name of ``SimulatedRun``.
@available(*, deprecated, renamed: "SimulatedRun")
public typealias SimulatedStory = SimulatedRun

/// The former name of ``RunShrinker``.
@available(*, deprecated, renamed: "RunShrinker")
public typealias StoryShrinker = RunShrinker

/// The former name of ``RunFailure``.
@available(*, deprecated, renamed: "RunFailure")
public typealias StoryFailure = RunFailure

/// The former name of ``ShrunkRun``.
@available(*, deprecated, renamed: "ShrunkRun")
public typealias ShrunkStory = ShrunkRun

extension Simulation {
    /// The former name of ``plannedRun``.
    @available(*, deprecated, renamed: "plannedRun")
    public var story: SimulatedRun {
        get { plannedRun }
        set { plannedRun = newValue }
    }

    /// The former name of ``executedRun``.
    @available(*, deprecated, renamed: "executedRun")
    public var toldStory: SimulatedRun { executedRun }
}

extension RunFailure {
    /// The former name of ``run``.
    @available(*, deprecated, renamed: "run")
    public var story: SimulatedRun {
        get { run }
        set { run = newValue }
    }
}
