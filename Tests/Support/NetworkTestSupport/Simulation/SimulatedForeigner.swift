/// A client of another kind in a ``StoreSimulation``, right beside the servers.
package protocol SimulatedForeigner: AnyObject {
    /// Receives the output of a server, which may be meant for this client or for another one.
    func take(_ output: SimulatedOutput)

    /// Releases the lock of this client, and leaves the simulation.
    func leave()
}
