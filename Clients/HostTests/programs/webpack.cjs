// Bundles the file in the first argument into dist, and prints errors, warnings and a summary.

const process = require("node:process");
const webpack = require("webpack");

const entry = process.argv[2];
const options = { mode: "production", target: "node", entry: `./${entry}`, output: { filename: `${entry}.cjs` } };

webpack(options, (error, stats) => {
    if (error) throw error;
    process.stdout.write(stats.toString("errors-warnings"));
});
