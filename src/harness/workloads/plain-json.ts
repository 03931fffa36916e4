/**
 * Whether JSON can represent a value. Values with `toJSON`, such as dates, are allowed, and so are
 * undefined properties, which are left out.
 */
export function isPlainJson(value: unknown): boolean {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object') return false;
  if (Array.isArray(value)) return value.every(isPlainJson);
  if ('toJSON' in value && typeof value.toJSON === 'function') return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype && Object.getPrototypeOf(prototype) !== null) return false;
  return isRecord(value) && Object.values(value).every((each) => each === undefined || isPlainJson(each));
}

/** Maps, sets, promises and the like have no properties, so JSON would turn them into {}. */
function isRecord(value: object): boolean {
  return Object.prototype.toString.call(value) === '[object Object]';
}
