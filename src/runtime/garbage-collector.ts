import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Returns V8's `gc` for this thread. `thorough` also gives free memory back to the system. */
export function garbageCollector(thorough = false): () => void {
  const collect = exposeGc();
  return thorough ? () => collect({ type: 'major', execution: 'sync', flavor: 'last-resort' }) : () => collect();
}

/** Returns V8's `gc` itself, which takes options such as `{ type: 'minor' }`. */
export function exposeGc(): (options?: object) => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as (options?: object) => void;
}
