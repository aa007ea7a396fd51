#ifndef TRAIT_IS_ENABLED
#error RedisLocks needs the trait Redis. Add "Redis" to traits: in your dependency on swift-distributed-locks, or to --traits.
#endif
