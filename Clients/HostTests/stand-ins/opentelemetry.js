// Stands in for @opentelemetry/api in the manual's recipe, since the tests install nothing from npm. Prints each sample
// and span.

/** @param {string} name @returns {(value: number, attributes?: Record<string, string>) => void} */
function printer(name) {
    return (value, attributes = {}) => console.log(`sample: ${JSON.stringify([name, Object.values(attributes), value])}`);
}

const meter = {
    /** @param {string} name */
    createCounter: (name) => ({ add: printer(name) }),
    /** @param {string} name @param {{unit: string}} _options */
    createHistogram: (name, _options) => ({ record: printer(name) }),
};

const tracer = {
    /** @param {string} name @param {{attributes: Record<string, string>, startTime: number}} options */
    startSpan: (name, { attributes }) => ({
        end: () => console.log(`span: ${name} ${attributes["lock.name"]} ${attributes["lock.outcome"]}`),
    }),
};

export const metrics = { getMeter: (/** @type {string} */ _name) => meter };
export const trace = { getTracer: (/** @type {string} */ _name) => tracer };
