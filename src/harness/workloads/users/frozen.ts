/** Freezes a value deeply. A change would reach only the users of one generator, so changes are not allowed. */
export function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value) || ArrayBuffer.isView(value)) return value;
  for (const each of Object.values(Object.freeze(value))) frozen(each);
  return value;
}
