/** Freezes a value deeply. Changes are not allowed, because a change would reach only the virtual users of one generator. */
export function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value) || ArrayBuffer.isView(value)) return value;
  for (const each of Object.values(Object.freeze(value))) frozen(each);
  return value;
}
