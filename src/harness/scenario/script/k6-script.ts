// The public way to take loads from a script. Scenarios import this file, so it loads nothing else.

import type { Load } from '../loads.ts';
import type { K6ScriptOptions } from '../../k6/script-options.ts';

/** The entry of `loads` that stands for all loads of a script. */
export interface ScriptReference extends K6ScriptOptions {
  readonly k6Script: string;
}

/**
 * Returns the loads of a k6 script. The scenario also gets the script's thresholds, `setup` and `teardown`.
 * @param path the script's file, relative to the folder of the scenario
 * @example
 * ```ts
 * import { k6Script, type Scenario } from '@windtunnel/harness/scenario';
 * export const loads: Scenario['loads'] = k6Script('./load.js', { env: { K6_DURATION: '20s' } });
 * ```
 */
export function k6Script(path: string, options: K6ScriptOptions = {}): Readonly<Record<string, Load>> {
  const reference: ScriptReference = { ...options, k6Script: path };
  return { [`k6Script(${path})`]: reference as unknown as Load };
}

export function isScriptReference(load: unknown): load is ScriptReference {
  return typeof load === 'object' && load !== null && 'k6Script' in load;
}
