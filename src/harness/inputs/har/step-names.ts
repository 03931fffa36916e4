// Gives each request of a recorded flow a name of its own, so that the summary has a row for each.

import type { Visit } from './recording.ts';
import { UniqueNames } from './unique-names.ts';
import type { Values } from './values.ts';
import { findOperation } from '../../result/routes/find-operation.ts';

/** Number of parameter values that a name shows. */
const MAX_HINTS = 2;

export class StepNames {
  readonly #visitsByPath: ReadonlyMap<string, readonly Visit[]>;
  readonly #names = new UniqueNames(' #');

  constructor(visits: readonly Visit[]) {
    this.#visitsByPath = Map.groupBy(visits, ({ url }) => url.pathname);
  }

  /**
   * Returns a name such as 'GET /index.php edit'. Requests of one route are told apart by the words in their query, and then by
   * a number.
   * @param path the path without ids and secrets
   * @param graphql the GraphQL operation
   */
  take({ url, request }: Visit, path: string, graphql: string | undefined, values: Values): string {
    const isShared = (this.#visitsByPath.get(url.pathname)?.length ?? 0) > 1;
    const words = [...url.searchParams].filter(
      ([key, value]) => /^[a-z][a-z_:-]{0,29}$/i.test(value) && !values.isSecret(key, value),
    );
    const hints = graphql ?? (isShared ? words.slice(0, MAX_HINTS).map(([, value]) => value) : []);
    const query = new URLSearchParams([...url.searchParams].filter(([key, value]) => !values.isSecret(key, value)));
    const operation = graphql ?? findOperation({ pathname: url.pathname, search: query.toString() }, request.postData?.text);
    return this.#names.take([request.method, path, operation ?? hints].flat().join(' '));
  }
}
