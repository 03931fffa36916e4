// Keeps apart what the users of a script add to built-in objects, such as Array.prototype. In k6, each user has built-in objects
// of its own. Here they share those of the thread, so a changed property becomes an accessor that asks which user is running.

import { AsyncLocalStorage } from 'node:async_hooks';

type Properties = Map<PropertyKey, PropertyDescriptor>;

const CLASSES = [
  Object,
  Function,
  Array,
  String,
  Number,
  Boolean,
  Date,
  RegExp,
  Map,
  Set,
  Promise,
  ArrayBuffer,
  Uint8Array,
  BigInt,
];
const BUILT_INS = [...CLASSES, ...CLASSES.map((each) => each.prototype as object), Error.prototype, Math, JSON];
const { defineProperty, defineProperties, getOwnPropertyDescriptor } = Object;

const running = new AsyncLocalStorage<OwnPrototypes>();
/** For each watched object, its properties before any script ran, and the keys that some user has changed. */
const watched = new Map<object, { readonly original: Properties; readonly changed: Set<PropertyKey> }>();

export class OwnPrototypes {
  readonly #own = new Map<object, Properties>();

  /** Those of the user whose code is running. */
  static get current(): OwnPrototypes | undefined {
    return running.getStore();
  }

  /** Treats a further shared object like a built-in one. */
  static watch(object: object): void {
    if (!watched.has(object)) watched.set(object, { original: propertiesOf(object), changed: new Set() });
  }

  /** Runs code of the user, and all that it starts. */
  run<T>(code: () => T): T {
    return running.run(this, code);
  }

  /** Runs the user's top-level code on unchanged built-in objects, and keeps its changes. */
  load<T>(code: () => T): T {
    for (const object of BUILT_INS) OwnPrototypes.watch(object);
    for (const [object, { original, changed }] of watched)
      for (const key of changed) {
        const property = original.get(key);
        if (property === undefined) Reflect.deleteProperty(object, key);
        else Reflect.defineProperty(object, key, property);
      }
    Object.assign(Object, REVERSIBLE);
    try {
      return this.run(code);
    } finally {
      Object.assign(Object, { defineProperty, defineProperties });
      this.#takeChanges();
    }
  }

  #takeChanges(): void {
    for (const [object, { original, changed }] of watched) {
      for (const [key, property] of propertiesOf(object)) {
        const before = original.get(key);
        if (before !== undefined && Object.is(before.value, property.value) && before.get === property.get) continue;
        changed.add(key);
        this.#keep(object, key, property);
      }
      for (const key of changed) OwnPrototypes.#redirect(object, key, original.get(key));
    }
  }

  #keep(object: object, key: PropertyKey, property: PropertyDescriptor): void {
    this.#own.set(object, (this.#own.get(object) ?? new Map<PropertyKey, PropertyDescriptor>()).set(key, property));
  }

  static #redirect(object: object, key: PropertyKey, original: PropertyDescriptor | undefined): void {
    const find = (user = running.getStore()): PropertyDescriptor | undefined =>
      (user && user.#own.get(object)?.get(key)) ?? original;
    Reflect.defineProperty(object, key, {
      configurable: true,
      // An enumerable property of Object.prototype would become a header of every request.
      enumerable: false,
      get(this: unknown): unknown {
        const property = find();
        return property?.get === undefined ? property?.value : property.get.call(this);
      },
      set(this: object, value: unknown) {
        const [user, property] = [running.getStore(), find()];
        if (property?.set !== undefined) property.set.call(this, value);
        else if (this !== object)
          Reflect.defineProperty(this, key, { value, writable: true, enumerable: true, configurable: true });
        else if (user !== undefined) user.#keep(object, key, { value });
      },
    });
  }
}

function propertiesOf(object: object): Properties {
  const properties: Properties = new Map();
  for (const key of Reflect.ownKeys(object)) properties.set(key, getOwnPropertyDescriptor(object, key) ?? {});
  return properties;
}

/** Versions of the functions of `Object` whose properties the next user can define again. */
const REVERSIBLE = {
  defineProperty(object: object, key: PropertyKey, property: PropertyDescriptor): object {
    const isShared = watched.has(object) && getOwnPropertyDescriptor(object, key)?.configurable !== false;
    return defineProperty(object, key, isShared ? { ...property, configurable: true } : property);
  },
  defineProperties(object: object, properties: PropertyDescriptorMap): object {
    if (!watched.has(object)) return defineProperties(object, properties);
    for (const key of Reflect.ownKeys(properties)) REVERSIBLE.defineProperty(object, key, properties[key] ?? {});
    return object;
  },
};
