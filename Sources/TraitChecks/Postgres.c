#ifndef TRAIT_IS_ENABLED
#error PostgresLocks needs the trait Postgres. Add "Postgres" to traits: in your dependency on swift-distributed-locks, or to --traits.
#endif
