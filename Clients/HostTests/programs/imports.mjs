import { Locks } from "swift-distributed-locks";
import { run } from "./work.mjs";

// A CommonJS bundle cannot have `await` at its top level.
run(new Locks());
