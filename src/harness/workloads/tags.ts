// Tags that users give to loads, requests, checks and their own metrics, so that thresholds can select them.

import { peek } from '../../runtime/peek.ts';

/** Tags such as `{ type: 'api' }`, which a threshold selects with `http_req_duration{type:api}`. Values are compared as text. */
export type Tags = Readonly<Record<string, string | number | boolean | undefined>>;

/** Returns what is wrong with the tags that a user gave, if anything. */
export function findTagsProblem(tags: unknown): string | undefined {
  if (typeof tags !== 'object' || tags === null || Array.isArray(tags)) return "tags must be an object such as { type: 'api' }";
  for (const key in tags) {
    const value = (tags as Record<string, unknown>)[key];
    if (typeof value === 'object' || typeof value === 'function' || typeof value === 'symbol')
      return `the tag '${key}' must be text, a number or a boolean, not ${value === null ? 'null' : `a value of the type ${typeof value}`}`;
  }
  return undefined;
}

/** Returns the name that a request's options give it. As in k6, the tag `name` does so too. */
export function nameIn({ name, tags }: { readonly name?: string; readonly tags?: Tags }): string | undefined {
  return name ?? (peek(tags, 'name') as Tags[string])?.toString();
}
