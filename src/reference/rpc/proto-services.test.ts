import { fileURLToPath } from 'node:url';
import { loadSync } from '@grpc/proto-loader';
import { expect, test } from 'vitest';
import { queryService } from './contract.ts';

const usual = loadSync(fileURLToPath(new URL('./query.proto', import.meta.url)))[
  'windtunnel.v1.QueryService'
] as unknown as typeof queryService;
const { requestSerialize, requestDeserialize } = queryService.ExecuteQuery;

test('methods have the paths and kinds that proto-loader gives them', () => {
  for (const [name, { path, requestStream, responseStream }] of Object.entries(usual))
    expect(queryService[name]).toMatchObject({ path, requestStream, responseStream });
});

test.each([
  [0, 1],
  [-1, 2 ** 31],
  [-(2 ** 32), 2 ** 32],
  [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER],
  ['-9007199254740993', '9007199254740992'],
  ['-9223372036854775808', '18446744073709551615'],
  ['9223372036854775807', '9223372036854775808'],
])('the integers %s and %s arrive exactly', (integerValue, sequence) => {
  const request = { params: [{ integerValue }], sequence, context: { a: 'b' }, traceparent: [-1, 1] };
  const bytes = usual.ExecuteQuery.requestSerialize(request);
  expect(requestSerialize(request)).toEqual(bytes);
  expect(requestDeserialize(bytes)).toEqual(request);
});

test('a zero outside a oneof is left off the wire, and reads as absent', () => {
  expect(requestSerialize({ sequence: 0 })).toHaveLength(0);
  expect(requestDeserialize(usual.ExecuteQuery.requestSerialize({ sequence: 0 })).sequence).toBeUndefined();
});

test('half a surrogate pair does not fail the decoding', () => {
  expect(requestDeserialize(requestSerialize({ query: 'a\ud800b' })).query).toMatch(/^a.+b$/);
});

test('absent fields are undefined, and an absent map is empty', () => {
  const { query, sequence, context, params } = requestDeserialize(requestSerialize({ params: [{ textValue: '' }] }));
  expect([query, sequence, context]).toEqual([undefined, undefined, {}]);
  expect([params?.[0]?.integerValue, params?.[0]?.textValue]).toEqual([undefined, '']);
});
