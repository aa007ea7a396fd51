#ifndef TRAIT_IS_ENABLED
#error DLockCommands needs the trait Command. Add "Command" to traits: in your dependency on swift-distributed-locks, or to --traits.
#endif
