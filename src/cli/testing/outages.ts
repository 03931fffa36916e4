// Thresholds for tests that are not about the cost of a fault.

/** Allow the failed operations and the dropped arrivals of an outage, however long it lasts on a slow machine. */
export const ALLOW_OUTAGES = { operations_failed: ['rate<1'], dropped_iterations: ['count>=0'] };
