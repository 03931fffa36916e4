import { expect, test } from 'vitest';
import { currentScope, runInScope } from './async-scope.ts';

test('concurrent work keeps its own scope, and leaves none behind', async () => {
  const scopes = [1, 2].map((id) => ({ trace: id, owner: -id }));
  const seen = await Promise.all(scopes.map((scope) => runInScope(scope, () => Promise.resolve().then(currentScope))));
  expect(seen).toEqual(scopes);
  expect(currentScope()).toEqual({ trace: undefined, owner: undefined });
});
