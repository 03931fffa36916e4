// Selects operations by tag, method, path and operationId.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { plain } from '../../../runtime/plain-text.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import type { OpenApiChoices } from '../inputs.ts';
import { asList, asText } from './document.ts';
import type { ListedOperation } from './operations.ts';
import { routeOf } from './routes.ts';

/** A pattern is a method, a tag, an operationId or a path, or a method and one of the others. In a path, '*' is any text. */
export function matchesOperation(pattern: string, operation: ListedOperation, basePath: string): boolean {
  const hasLabel = (text: string) => listLabels(operation).some((label) => label.toLowerCase() === text.toLowerCase());
  const [, method, rest = ''] = /^(?:(get|head|options|post|put|patch|delete|trace)\s+)?(.*)$/is.exec(pattern.trim()) ?? [];
  if (hasLabel(pattern)) return true;
  if (method !== undefined && method.toUpperCase() !== operation.method) return false;
  if (!/^[/*]/.test(rest)) return hasLabel(rest);
  const glob = new RegExp(
    `^${routeOf(rest)
      .replaceAll(/[$()+.?[\\\]^{|}]/g, '\\$&')
      .replaceAll(/\*+/g, '.*')}/?$`,
  );
  return ['', basePath].some((start) => glob.test(routeOf(start + operation.path) + (operation.path.endsWith('/') ? '/' : '')));
}

/** Returns the names of the operations that the user does not want. @throws UsageError if a pattern matches nothing */
export function findUnselected(
  operations: readonly ListedOperation[],
  { include = [], exclude = [] }: OpenApiChoices,
  basePath: string,
): Set<string> {
  const select = (flag: string, patterns: readonly string[]) =>
    new Set(
      patterns.flatMap((pattern) => {
        const found = operations.filter((each) => matchesOperation(pattern, each, basePath));
        // `--exclude DELETE` is a precaution, and no mistake if the document has no such operation.
        if (found.length > 0 || (flag === 'exclude' && /^(POST|PUT|PATCH|DELETE)$/i.test(pattern))) return found;
        throw new UsageError(
          `--${flag} '${pattern}' matches no operation of the document${suggestOperation(pattern, operations)}`,
        );
      }),
    );
  const [included, excluded] = [select('include', include), select('exclude', exclude)];
  const unselected = operations.filter((each) => excluded.has(each) || (include.length > 0 && !included.has(each)));
  if (unselected.length > 0 && unselected.length === operations.length)
    throw new UsageError('--exclude leaves no operation to call. Remove an --exclude, or make its pattern narrower');
  return new Set(unselected.map(({ name }) => name));
}

/** Returns the end of a message about a pattern that matches nothing. */
export function suggestOperation(pattern: string, operations: readonly ListedOperation[]): string {
  const candidates = new Set(operations.flatMap((each) => [each.path, each.name, ...listLabels(each)]));
  return plain(didYouMean(pattern, [...candidates]) || `; it has operations such as '${operations[0]?.name}'`);
}

function listLabels({ method, definition }: ListedOperation): string[] {
  return [method, definition['operationId'], ...asList(definition['tags'])].map(asText).filter((label) => label !== '');
}
