const { Locks } = require("swift-distributed-locks");

import("./work.mjs").then(({ run }) => run(new Locks()));
