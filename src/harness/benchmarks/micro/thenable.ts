/** Whether a result must be awaited. Every measured call pays for this test, so it reads the property only once. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as PromiseLike<unknown>).then === 'function';
}
