// Defines kinds of systems that expand to another kind, as `procfile` expands to `processes`.

import { z } from 'zod';
import { deferred } from '../../runtime/deferred.ts';
import { type Descriptor, options, type OptionsInput } from '../options/options.ts';
import type { SystemData } from './system-kind.ts';

export interface MadeContext {
  /** Folder of the scenario file. Relative paths start here. */
  readonly folder: string;
}

export interface MadeKind extends Descriptor {
  readonly describes: 'system';
  readonly schema: z.ZodObject;
  /** Returns the underlying system, as a scenario would write it. */
  made(system: SystemData, context: MadeContext): object;
}

export interface SystemDefinition<Kind extends string, Shape extends z.ZodRawShape> {
  /** Name of the kind. A user-defined kind must contain a '-': 'shop-cluster'. */
  readonly kind: Kind;
  /** One-line description, shown in lists. */
  readonly summary: string;
  /** Zod schemas, or the helpers exported with `defineSystem`, such as integer(1, 9). */
  readonly options: Shape;
  /** Returns a system such as processes({ ... }). Throws ScenarioError for wrong options. */
  readonly made: (system: z.output<z.ZodObject<Shape>>, context: MadeContext) => object;
}

/**
 * Defines a kind of system. Scenarios call the result: `system: shop({ members: 3 })`.
 * @example
 * ```ts
 * import { defineSystem, integer, processes } from '@windtunnel/harness/scenario';
 * export const shop = defineSystem({
 *   kind: 'my-shop',
 *   summary: 'our API with as many servers as wanted',
 *   options: { count: integer(1, 9) },
 *   made: ({ count }) => processes({ api: { count, command: ['node', 'server.js'] } }),
 * });
 * ```
 */
export function defineSystem<const Kind extends string, Shape extends z.ZodRawShape>({
  kind,
  summary,
  options: shape,
  made,
}: SystemDefinition<Kind, Shape>) {
  const call = (system: OptionsInput<Shape>) => ({ ...system, kind });
  const schema = deferred(() => options({ kind: z.literal(kind), ...shape }));
  return Object.assign(call, { describes: 'system', kind, summary, schema, made } as unknown as MadeKind & {
    readonly kind: Kind;
  });
}
