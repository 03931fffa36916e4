import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { deferred } from './deferred.ts';

test('the object is built once, when it is first read', () => {
  const create = vi.fn<() => { a: number }>(() => Object.freeze({ a: 1 }));
  const table = deferred(create);
  expect(create).not.toHaveBeenCalled();
  expect([table.a, 'a' in table, { ...table }]).toEqual([1, true, { a: 1 }]);
  expect(create).toHaveBeenCalledOnce();
});

test('a write is refused, because it would be lost', () => {
  expect(() => (deferred(() => ({ a: 1 })).a = 2)).toThrow(TypeError);
});

test('a deferred schema validates alone and as a part of others', () => {
  const schema = deferred(() => z.strictObject({ kind: z.literal('a'), size: z.int().default(1) }));
  expect(schema).toBeInstanceOf(z.ZodObject);
  for (const each of [schema, schema.optional(), schema.extend({}), z.discriminatedUnion('kind', [schema])]) {
    expect(each.parse({ kind: 'a' })).toEqual({ kind: 'a', size: 1 });
    expect(each.safeParse({ kind: 'a', size: 'big' }).error?.issues).toMatchObject([{ path: ['size'] }]);
  }
});
