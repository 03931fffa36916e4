import type { CheckerVerdict } from './verdict.ts';

// @ts-expect-error Only `conclude` can call a history valid.
export const unchecked: CheckerVerdict = { checker: 'lazy', counts: {}, verdict: 'valid' };
