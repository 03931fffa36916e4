// The module `k6/data`.

import { rememberSecretsOfRow } from '../../../runtime/hidden-values.ts';
import { frozen } from '../../workloads/users/frozen.ts';
import type { Exports } from '../loading/instances.ts';
import type { ScriptUser } from '../user.ts';

export function data(user: ScriptUser): Exports {
  const { sharedArrays } = user.script;
  // A constructor that returns an object replaces its instance with that object.
  function SharedArray(name: unknown, make: unknown): readonly unknown[] {
    user.requireInit('a SharedArray');
    if (typeof name !== 'string' || name === '' || typeof make !== 'function')
      throw new TypeError('a SharedArray needs a name, and a function that returns an array');
    let rows = sharedArrays.get(name);
    if (rows === undefined) {
      const made: unknown = (make as () => unknown)();
      if (!Array.isArray(made)) throw new TypeError(`the function of the SharedArray '${name}' must return an array`);
      rows = frozen(JSON.parse(JSON.stringify(made)) as readonly unknown[]);
      rows.forEach(rememberSecretsOfRow);
      sharedArrays.set(name, rows);
    }
    return rows;
  }
  return { SharedArray };
}
