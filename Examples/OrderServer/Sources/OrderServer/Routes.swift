import DistributedLocks
import Hummingbird

/// `POST /orders/42/ship` runs for one request of an order at a time, over all servers.
///
/// `ship` is cancelled if the lock is lost. It passes the token on to the database, which refuses an older one.
func makeRouter(
    _ locks: LockService,
    ship: @escaping @Sendable (_ order: Int, FencingToken) async throws -> Void
) -> Router<BasicRequestContext> {
    let router = Router()
    router.add(middleware: LockErrorMiddleware())
    router.post("orders/:id/ship") { _, context in
        let order = try context.parameters.require("id", as: Int.self)
        // Without a timeout, requests would pile up behind a slow one.
        try await locks.lock("orders/\(order)").withLock(timeout: .seconds(2)) { lease in
            try await ship(order, lease.fencingToken)
        }
        return "shipped\n"
    }
    return router
}

/// Makes HTTP answers of the errors of locks. Their texts name hosts, so they go to the log and not to the client.
struct LockErrorMiddleware<Context: RequestContext>: RouterMiddleware {
    func handle(
        _ request: Request,
        context: Context,
        next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        do {
            return try await next(request, context)
        } catch let error as LockError {
            switch error {
            case .busy, .timedOut:
                context.logger.info("\(error)")
                throw HTTPError(.conflict, headers: [.retryAfter: "1"], message: "another request works on this")
            // After `lost` a part of the work may be done.
            case .unreachable, .storeFailed, .lost, .closed:
                context.logger.warning("\(error)")
                throw HTTPError(.serviceUnavailable, headers: [.retryAfter: "5"], message: "try again later")
            // A wrong password or setting: no repetition helps.
            default:
                context.logger.error("\(error)")
                throw HTTPError(.internalServerError)
            }
        }
    }
}
