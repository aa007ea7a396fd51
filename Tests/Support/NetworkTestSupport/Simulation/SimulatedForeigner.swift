/// A client of another kind in a ``StoreSimulation``, right beside the servers.
package protocol SimulatedForeigner: AnyObject {
    /// Something has come from a server, for this client or for another one.
    func take(_ output: SimulatedOutput)

    /// Gives its lock back, and goes away.
    func leave()
}
