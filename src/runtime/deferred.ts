/**
 * Returns a stand-in for an object, which `create` builds when the stand-in is first read. Use it for a schema, or a table of
 * schemas, that few runs need: building them all would slow the start of every thread. The stand-in is a read-only proxy, so it
 * suits neither hot paths nor objects with private fields.
 */
export function deferred<T extends object>(create: () => T): T {
  let created: T | undefined;
  const real = (): T => (created ??= create());
  return new Proxy({} as T, {
    get: (_, key) => Reflect.get(real(), key),
    has: (_, key) => Reflect.has(real(), key),
    ownKeys: () => Reflect.ownKeys(real()),
    getPrototypeOf: () => Reflect.getPrototypeOf(real()),
    getOwnPropertyDescriptor(_, key) {
      const descriptor = Reflect.getOwnPropertyDescriptor(real(), key);
      // A proxy may report a property that its own target lacks only as configurable.
      return descriptor && { ...descriptor, configurable: true };
    },
    defineProperty: () => false,
    deleteProperty: () => false,
  });
}
