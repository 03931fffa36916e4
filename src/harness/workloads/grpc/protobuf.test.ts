// Our encoding and decoding must agree with those of other implementations.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromBinary, fromJsonString, toJson } from '@bufbuild/protobuf';
import { type FileDescriptorSet, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { describe, expect, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { attempt } from '../../../runtime/attempt.ts';
import { Random } from '../../../runtime/random.ts';
import { checkMessage, decodeMessage } from './protobuf-decode.ts';
import { servicesOfDescriptors } from './protobuf-descriptors.ts';
import { encodeMessage } from './protobuf-encode.ts';
import { readProto } from './protobuf-files.ts';
import type { MessageType, Services } from './protobuf-schema.ts';

const folder = join(import.meta.dirname, 'testing');

/** `EVERYTHING` as encoded by protobuf for Python 7. */
const BYTES = Buffer.from(
  '08818080808080801010ffffffffffffffffff01180921010000000000000029000000000000008030ffffffffffffffffff0138ffffffff0f45070000004df9ffffff50ffffffff0f5d0000c03f619a9999999999b9bf68017209c3bce282acf09f98807a04000102ff82010d01feffffffffffffffff01ac028a0101618a0100900181808080808080109001029a01050a01781001a20112088180808080808010120708051203455552aa0106080012026e6fb00101ba01020201c20102080cca010b08a0e58ed90610959aef3ad2010b1080b6ca91feffffffff01da0100e2012a0a280a0161122332210a0911000000000000f03f0a031a01620a0208000a0b2a090a070a016312022001ea01020800f801008002008a020a0a080a06720464656570',
  'hex',
);
const EVERYTHING = {
  anInt64: '9007199254740993',
  aUint64: '18446744073709551615',
  aSint64: '-5',
  aFixed64: '1',
  anSfixed64: '-9223372036854775808',
  anInt32: -1,
  aSint32: -2147483648,
  aFixed32: 7,
  anSfixed32: -7,
  aUint32: 4294967295,
  aFloat: 1.5,
  aDouble: -0.1,
  aBool: true,
  aString: 'ü€😀',
  someBytes: 'AAEC/w==',
  numbers: [1, -2, 300],
  words: ['a', ''],
  longs: ['9007199254740993', '2'],
  counts: { x: 1 },
  prices: { '9007199254740993': { units: '5', currency: 'EUR' } },
  flags: { false: 'no' },
  colour: 'RED',
  colours: ['BLUE', 'RED'],
  cost: { units: '12', currency: '' },
  at: '2026-12-17T10:00:00.123456789Z',
  took: '-0.500s',
  maybe: '',
  extra: { a: [1, 'b', null, { c: true }] },
  anything: null,
  right: 0,
  perhaps: 0,
};

function everythingOf(services: Services): MessageType {
  return known(services.get('windtunnel.test.Types')?.get('Echo'), 'the method').request;
}

const fromFile = everythingOf(await readProto(join(folder, 'types.proto'), []));
const fromDescriptors = everythingOf(servicesOfDescriptors(descriptors().file));

/** Servers on Node describe themselves in this way: '@grpc/reflection' has relative type names. */
const relative = JSON.stringify(toJson(FileDescriptorSetSchema, descriptors())).replaceAll('":".windtunnel.test.', '":"');
const fromRelativeNames = everythingOf(servicesOfDescriptors(fromJsonString(FileDescriptorSetSchema, relative).file));

function descriptors(): FileDescriptorSet {
  return fromBinary(FileDescriptorSetSchema, readFileSync(join(folder, 'types.binpb')));
}

test.each([
  ['a .proto file', fromFile],
  ['the descriptors of protoc', fromDescriptors],
  ['descriptors with relative names', fromRelativeNames],
])('every kind of field, as %s describes it', (_, type) => {
  const nested = { deep: { everything: { aString: 'deep' } } };
  const { bytes, problems } = encodeMessage({ ...EVERYTHING, nested }, type, 'request');
  expect(problems).toEqual([]);
  expect(bytes.toString('hex')).toBe(BYTES.toString('hex'));
  const { nested: seen, ...rest } = decodeMessage(BYTES, type) as Record<string, unknown>;
  expect(rest).toEqual(EVERYTHING);
  expect(seen).toMatchObject({ deep: { everything: { aString: 'deep', anInt64: '0', counts: {}, words: [], colour: 'NONE' } } });
  expect(seen).not.toHaveProperty('deep.everything.perhaps');
});

describe('proto2', async () => {
  const services = await readProto(join(folder, 'legacy.proto'), []);
  const record = known(services.get('windtunnel.test.legacy.Legacy')?.get('Echo'), 'the method').request;

  test('fields, groups and messages of any type are what protobuf for Python makes of them', () => {
    const type = 'type.googleapis.com/windtunnel.test.legacy.Record';
    const json = { id: 'a', count: 0, loose: [1, 300], tight: [1, 300], level: 'HIGH', extra: { note: 'n' } };
    const details = [{ '@type': type, id: 'b' }];
    const { bytes, problems } = encodeMessage({ ...json, details }, record, 'request');
    expect(problems).toEqual([]);
    expect(bytes.toString('hex')).toBe(
      '0a01611000180118ac02220301ac022802330a016e343a380a31747970652e676f6f676c65617069732e636f6d2f77696e6474756e6e656c2e746573742e6c65676163792e5265636f726412030a0162',
    );
    expect(decodeMessage(bytes, record)).toEqual({
      ...json,
      details: [{ '@type': type, id: 'b', loose: [], tight: [], details: [] }],
    });
  });

  test('a reply may hold a message of an unknown type', () => {
    const bytes = '0a01633a2c0a26747970652e676f6f676c65617069732e636f6d2f676f6f676c652e7270632e4d697373696e6712020801';
    expect(decodeMessage(Buffer.from(bytes, 'hex'), record)).toMatchObject({
      details: [{ '@type': 'type.googleapis.com/google.rpc.Missing' }],
    });
  });

  test.each<[unknown, string]>([
    [{}, 'request.id is missing: windtunnel.test.legacy.Record requires it'],
    [{ id: 'a', details: [{ '@type': 'x/windtunnel.test.legacy.Recrod' }] }, "did you mean 'windtunnel.test.legacy.Record'?"],
    [{ id: 'a', details: [{ '@type': 'x/windtunnel.test.legacy.Record' }] }, 'request.details[0].id is missing'],
  ])('%j is refused', (request, message) => {
    expect(encodeMessage(request, record, 'request').problems.join()).toContain(message);
  });
});

test('numbers beyond 2^53 are exact or refused', () => {
  const encoded = (value: unknown) => {
    const { bytes, problems } = encodeMessage({ an_int64: value }, fromFile, 'request');
    return problems[0] ?? (decodeMessage(bytes, fromFile) as { readonly anInt64: string }).anInt64;
  };
  expect(encoded(9_007_199_254_740_993n)).toBe('9007199254740993');
  expect(encoded('-9223372036854775808')).toBe('-9223372036854775808');
  expect(encoded(Number.MAX_SAFE_INTEGER)).toBe('9007199254740991');
  expect(encoded(2 ** 53)).toContain('a number this large is not exact');
  expect(encoded(2n ** 63n)).toContain(
    'request.an_int64 must be a whole number from -9223372036854775808 to 9223372036854775807',
  );
  expect(encoded('1.5')).toContain("not '1.5'");
});

test.each<[string, unknown, string]>([
  ['the key of a map', { prices: { x: {} } }, 'the key of request.prices.x must be a whole number from'],
  ['the value of a map', { counts: { x: 'y' } }, 'request.counts.x must be a whole number from'],
  ['an enumeration', { colour: 'REDD' }, "request.colour must be 'NONE' or 'RED' or 'BLUE', not 'REDD'; did you mean 'RED'?"],
  ['a float', { a_float: 1e300 }, 'request.a_float must be a number of 32 bits, not 1e+300'],
  ['a map in a Struct', { extra: { a: [new Map()] } }, 'request.extra must be an object, a google.protobuf.Struct, not'],
  ['a promise', Promise.resolve({ a_string: 'x' }), 'request must be an object, a windtunnel.test.Everything, not Promise'],
  ['a time', { at: 'yesterday' }, "request.at must be an object, a google.protobuf.Timestamp, not 'yesterday'"],
])('%s that does not fit is refused', (_, request, message) => {
  expect(encodeMessage(request, fromFile, 'request').problems.join()).toContain(message);
});

test("a range of bytes is a message exactly if the library's reader takes it", () => {
  const random = new Random(1);
  const alphabet = [0, 1, 2, 3, 0x08, 0x09, 0x0a, 0x0b, 0x0c, 0x0d, 0x0e, 0x80, 0x81, 0xff];
  const readAll = (bytes: Buffer): boolean => {
    const reader = new BinaryReader(bytes);
    while (reader.pos < reader.len) {
      const [number, wireType] = reader.tag();
      reader.skip(wireType, number);
    }
    return true;
  };
  let messages = 0;
  for (let count = 0; count < 3_000; count++) {
    const bytes = Buffer.from(Array.from({ length: 14 }, () => random.pick(alphabet)));
    const end = 2 + (count % 12);
    const isMessage = attempt(() => readAll(bytes.subarray(1, end)));
    expect(
      attempt(() => (checkMessage(bytes, 1, end), true)),
      bytes.toString('hex', 1, end),
    ).toBe(isMessage);
    if (isMessage === true) messages++;
  }
  expect(messages).toBeGreaterThan(30);
});

test('bytes that are no message', () => {
  for (const hex of ['0aff', '0a05ff', '00', '0f', 'ffffffffffffffffffffff', '09010203', '0b']) {
    expect(() => checkMessage(Buffer.from(hex, 'hex')), hex).toThrow(Error);
    expect(() => decodeMessage(Buffer.from(hex, 'hex'), fromFile), hex).toThrow(Error);
  }
  for (let length = 0; length < BYTES.length; length++)
    try {
      decodeMessage(BYTES.subarray(0, length), fromFile);
    } catch (error) {
      expect((error as Error).message).toContain('the reply is not a valid windtunnel.test.Everything: ');
    }
});
