/// A simulated client of another lock library, such as client-go, that contends for the same locks in a
/// ``StoreSimulation``. It lets the simulation check that the two libraries exclude each other. It reaches the servers
/// directly, without the simulated network.
package protocol SimulatedForeigner: AnyObject {
    /// Receives the output of a server, which may be meant for this client or for another one.
    func take(_ output: SimulatedOutput)

    /// Releases the lock of this client, and leaves the simulation.
    func leave()
}
