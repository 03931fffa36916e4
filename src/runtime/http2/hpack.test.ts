// The examples are those of RFC 7541, appendix C.

import { describe, expect, test } from 'vitest';
import { Random } from '../random.ts';
import { DynamicTable, STATIC_TABLE } from './header-table.ts';
import { HpackDecoder } from './hpack-decoder.ts';
import { HpackEncoder } from './hpack-encoder.ts';

function decode(decoder: HpackDecoder, hex: string): string[] {
  const block = Buffer.from(hex.replaceAll(/\s/g, ''), 'hex');
  return decoder.decode(block, 0, block.length).map(({ name, value }) => `${name}: ${value}`);
}

const REQUESTS = [
  [':method: GET', ':scheme: http', ':path: /', ':authority: www.example.com'],
  [':method: GET', ':scheme: http', ':path: /', ':authority: www.example.com', 'cache-control: no-cache'],
  [':method: GET', ':scheme: https', ':path: /index.html', ':authority: www.example.com', 'custom-key: custom-value'],
];
const COMMON = ['cache-control: private', 'date: Mon, 21 Oct 2013 20:13:21 GMT', 'location: https://www.example.com'];
const RESPONSES = [
  [':status: 302', ...COMMON],
  [':status: 307', ...COMMON],
  [
    ':status: 200',
    'cache-control: private',
    'date: Mon, 21 Oct 2013 20:13:22 GMT',
    'location: https://www.example.com',
    'content-encoding: gzip',
    'set-cookie: foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1',
  ],
];
/** The examples of responses have a table of 256 bytes, so that entries are evicted. */
const SMALL_TABLE = '3fe101';

describe('the decoder', () => {
  test.each([
    ['C.2.1', ['400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572'], [['custom-key: custom-header']]],
    ['C.2.2', ['040c 2f73 616d 706c 652f 7061 7468'], [[':path: /sample/path']]],
    ['C.2.3', ['1008 7061 7373 776f 7264 0673 6563 7265 74'], [['password: secret']]],
    ['C.2.4', ['82'], [[':method: GET']]],
    [
      'C.3',
      [
        '8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d',
        '8286 84be 5808 6e6f 2d63 6163 6865',
        '8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65',
      ],
      REQUESTS,
    ],
    [
      'C.4',
      [
        '8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff',
        '8286 84be 5886 a8eb 1064 9cbf',
        '8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf',
      ],
      REQUESTS,
    ],
    [
      'C.5',
      [
        `${SMALL_TABLE} 4803 3330 3258 0770 7269 7661 7465 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133 2032 303a 3133 3a32 3120 474d
        546e 1768 7474 7073 3a2f 2f77 7777 2e65 7861 6d70 6c65 2e63 6f6d`,
        '4803 3330 37c1 c0bf',
        `88c1 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133 2032 303a 3133 3a32 3220 474d 54c0 5a04 677a 6970 7738 666f 6f3d 4153
        444a 4b48 514b 425a 584f 5157 454f 5049 5541 5851 5745 4f49 553b 206d 6178 2d61 6765 3d33 3630 303b 2076 6572 7369 6f6e 3d31`,
      ],
      RESPONSES,
    ],
    [
      'C.6',
      [
        `${SMALL_TABLE} 4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6 2d1b ff6e 919d 29ad 1718 63c7
        8f0b 97c8 e9ae 82ae 43d3`,
        '4883 640e ffc1 c0bf',
        `88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a 839b d9ab 77ad 94e7 821d d7f2 e6c7 b335 dfdf cd5b
        3960 d5af 2708 7f36 72c1 ab27 0fb5 291f 9587 3160 65c0 03ed 4ee5 b106 3d50 07`,
      ],
      RESPONSES,
    ],
  ])('reads the example %s', (_, blocks, fields) => {
    const decoder = new HpackDecoder();
    expect(blocks.map((block) => decode(decoder, block))).toEqual(fields);
  });

  test('has the 61 static entries', () => {
    expect(STATIC_TABLE).toHaveLength(61);
    expect(decode(new HpackDecoder(), '81 90 9f bd')).toEqual([
      ':authority: ',
      'accept-encoding: gzip, deflate',
      'content-type: ',
      'www-authenticate: ',
    ]);
  });

  test.each([
    ['the index 0', '80', 'the unknown index 0'],
    ['an index beyond the table', 'be', 'the unknown index 62'],
    ['an evicted entry', '3f09 4001 6101 31 4001 6201 32 bf', 'the unknown index 63'],
    ['an integer without end', 'ff ff ff ff ff ff', 'an integer that is too large'],
    ['half an integer', 'ff', 'an incomplete field'],
    ['half a string', '0405 2f', 'an incomplete field'],
    ['a missing value', '04', 'an incomplete field'],
    ['a table above the limit', '3fe21f', 'a table size of 4097 bytes'],
    ['a table size after a field', '82 20', 'a table size after a field'],
    ['padding with a zero', '0481 18', 'an invalid Huffman code'],
    ['a whole byte of padding', '0482 1fff', 'an invalid Huffman code'],
    ['the end-of-string symbol', '0484 ffff ffff', 'an invalid Huffman code'],
    ['a small block that expands to a large list', `4001 617f 811e ${'61'.repeat(3_968)} ${'be'.repeat(16)}`, 'more than 64 KiB'],
  ])('refuses %s', (_, hex, message) => {
    expect(() => decode(new HpackDecoder(), hex)).toThrow(message);
  });
});

describe('the encoder', () => {
  function encode(encoder: HpackEncoder, fields: readonly (readonly [string, string])[]): string {
    encoder.begin();
    for (const [name, value] of fields) encoder.add(name, value);
    return encoder.block.toString('hex', 0, encoder.length);
  }

  test('writes the example C.2.1, and then one byte for it', () => {
    const encoder = new HpackEncoder();
    expect(encode(encoder, [['custom-key', 'custom-header']])).toBe('400a637573746f6d2d6b65790d637573746f6d2d686561646572');
    expect(encode(encoder, [['custom-key', 'custom-header']])).toBe('be');
  });

  test('keeps a traceparent out of the table', () => {
    const encoder = new HpackEncoder();
    expect(encode(encoder, [['traceparent', '1']])).toBe(encode(encoder, [['traceparent', '1']]));
  });

  test('announces the smallest and the last size of the table', () => {
    const encoder = new HpackEncoder();
    for (const bytes of [0, 256]) encoder.limitTable(bytes);
    expect([encode(encoder, []), encode(encoder, [])]).toEqual([`20${SMALL_TABLE}`, '']);
  });

  test("keeps its table equal to the decoder's, through evictions and changes of size", () => {
    const [random, encoder, decoder] = [new Random(1), new HpackEncoder(), new HpackDecoder()];
    for (let block = 0; block < 2_000; block++) {
      if (random.chance(0.01)) encoder.limitTable(random.pick([0, 100, 4_096, 65_536]));
      const fields = Array.from(
        { length: random.integer(0, 8) },
        () =>
          [
            random.pick(['a', 'b', 'constructor']),
            String(random.integer(0, 60)).repeat(random.pick([1, 1, 1, 70, 1_500])),
          ] as const,
      );
      expect(decode(decoder, encode(encoder, fields))).toEqual(fields.map((field) => field.join(': ')));
    }
  });
});

test('a string is taken from the previous block only if its bytes and its coding are the same', () => {
  const decoder = new HpackDecoder();
  const decodeValue = (hex: string) => decoder.decode(Buffer.from(`04${hex}`, 'hex'), 0, 1 + hex.length / 2)[0]?.value;
  // The byte 0x1f is the Huffman code of 'a', with its padding.
  expect(['811f', '811f', '011f', '0162', '026262', '026263'].map(decodeValue)).toEqual(['a', 'a', '\u001F', 'b', 'bb', 'bc']);
});

test('an evicted entry has no index', () => {
  const table = new DynamicTable();
  for (let count = 1; count <= 20; count++) {
    table.add({ name: String(count), value: 'x'.repeat(1_000) });
    const names = [62, 63, 64, 65].map((index) => table.at(index)?.name);
    const kept = [count, count - 1, count - 2].map((each) => (each > 0 ? String(each) : undefined));
    expect(names).toEqual([...kept, undefined]);
  }
});
