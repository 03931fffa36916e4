// Gives each request of a recorded flow a name of its own, so that the summary has a row for each.

import type { Visit } from './recording.ts';
import type { Values } from './values.ts';

/** Number of parameter values that a name shows. */
const MAX_HINTS = 2;

export class StepNames {
  readonly #visitsByPath: ReadonlyMap<string, readonly Visit[]>;
  readonly #taken = new Set<string>();

  constructor(visits: readonly Visit[]) {
    this.#visitsByPath = Map.groupBy(visits, ({ url }) => url.pathname);
  }

  /**
   * Returns a name such as 'GET /index.php edit'. Requests that share a path are told apart by their GraphQL operation or the
   * words in their query, and then by a number.
   * @param path the path without ids and secrets
   */
  take({ url, request }: Visit, path: string, operation: string | undefined, values: Values): string {
    const isShared = (this.#visitsByPath.get(url.pathname)?.length ?? 0) > 1;
    const words = [...url.searchParams].filter(
      ([key, value]) => /^[a-z][a-z_:-]{0,29}$/i.test(value) && !values.isSecret(key, value),
    );
    const hints = operation ?? (isShared ? words.slice(0, MAX_HINTS).map(([, value]) => value) : []);
    const stem = [request.method, path, hints].flat().join(' ');
    let name = stem;
    for (let number = 2; this.#taken.has(name); number++) name = `${stem} #${number}`;
    this.#taken.add(name);
    return name;
  }
}
