// Stands in for the npm package in the manual's recipe, since the tests install nothing from npm. Prints each sample.

class Metric {
    /** @param {{name: string, help: string, labelNames?: string[]}} options */
    constructor({ name, labelNames = [] }) {
        this.name = name;
        this.labelNames = labelNames;
    }

    /** @param {Record<string, string>} labels @param {number} value */
    print(labels, value) {
        const values = this.labelNames.map((label) => labels[label]);
        console.log(`sample: ${JSON.stringify([this.name, values, value])}`);
    }
}

export class Counter extends Metric {
    /** @param {Record<string, string>} labels */
    inc(labels = {}) {
        this.print(labels, 1);
    }
}

export class Histogram extends Metric {
    /** @param {Record<string, string>} labels @param {number} value */
    observe(labels, value) {
        this.print(labels, value);
    }
}
