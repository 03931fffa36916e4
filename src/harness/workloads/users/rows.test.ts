import { describe, expect, test } from 'vitest';
import { hideSecrets } from '../../../runtime/secrets.ts';
import type { RowOptions } from './options.ts';
import { openRows, readContent } from './rows.ts';

function rowsOf(bytes: Buffer, options: RowOptions): unknown[] {
  const all = openRows(readContent(bytes, options), options.file);
  return Array.from({ length: all.length }, (_, index) => all.at(index));
}

function rows(content: string | Buffer, options: Partial<RowOptions> = {}) {
  return JSON.parse(JSON.stringify(rowsOf(Buffer.from(content), { file: 'users.csv', ...options })));
}

const CLEAN = 'id,name,city\n007,Zoë,"Bonn, Beuel"\n010,Al,Oslo\n';
const SEMICOLONS = 'id;name;city\r\n007;Zoë;Bonn, Beuel\r\n010;Al;Oslo\r\n';
const ROWS = [
  { id: '007', name: 'Zoë', city: 'Bonn, Beuel' },
  { id: '010', name: 'Al', city: 'Oslo' },
];

describe('CSV', () => {
  test.each<[string, string | Buffer, Partial<RowOptions>?]>([
    ['a clean file', CLEAN],
    ['semicolons and CRLF', SEMICOLONS],
    ['a byte order mark', `\uFEFF${CLEAN}`],
    ["Excel's Unicode text", Buffer.from(`\uFEFF${SEMICOLONS.replaceAll(';', '\t')}`, 'utf16le')],
    ['UTF-16 without a mark, which is named', Buffer.from(CLEAN, 'utf16le').swap16(), { encoding: 'utf-16be' }],
    ['a byte order mark that overrides the named encoding', `\uFEFF${CLEAN}`, { encoding: 'windows-1252' }],
    ['a named encoding', Buffer.from(CLEAN, 'latin1'), { encoding: 'windows-1252' }],
    ['the line ends of an old Mac', CLEAN.replaceAll('\n', '\r')],
    ['a line that names the delimiter', `sep=;\r\n${SEMICOLONS}`],
    ['empty rows and columns', `;;;;\n${SEMICOLONS.replaceAll('\r\n', ';;\n;;;;\n\n')}`],
    ['a title', `Customers, by id\n\n${SEMICOLONS}`],
    ['a title that Excel has filled up', `Customers;;\n;;\n${SEMICOLONS}`],
    ['a title that fills its line', `made,by,hand\n${CLEAN}`, { headerLine: 2 }],
    ['blanks after the commas', CLEAN.replaceAll(/,(?! )/g, ', ')],
    ['ids that are kept from Excel', CLEAN.replaceAll(/^\d+/gm, '="$&"')],
    ['the row numbers of pandas', ',id,name,city\n0,007,Zoë,"Bonn, Beuel"\n1,010,Al,Oslo'],
    ['two files that were joined', CLEAN.replace('010', '\uFEFFid,name,city\n010')],
    ['a row of units that is named', CLEAN.replace('\n', '\nno.,,\n'), { unitsRow: true }],
    ['no header', CLEAN.slice(13), { columns: ['id', 'name', 'city'] }],
  ])('gives the same rows with %s', (_, content, options) => {
    expect(rows(content, options)).toEqual(ROWS);
  });

  test.each([
    ['item,weight\n,kg\nbox,1.5\n', 2],
    ['Stock\n\nitem;weight;price\n-;[kg];€\nbox;1,5;12 €\nbag;;3 €\n', 4],
    ['time,id,heat\nUTC,-,°C\n2026-01-02T03:04:05Z,1,-3e2\n', 2],
    ['speed\nm/s2\n1\n2\n', 2],
  ])('refuses a row of units, unless it is told what the row is: %j', (content, line) => {
    expect(() => rows(content)).toThrow(`line ${line} looks like a row of units: skip it with the option unitsRow: true`);
    expect(rows(content, { unitsRow: false }).slice(1)).toEqual(rows(content, { unitsRow: true }));
  });

  test.each([
    'item,size\nshirt,m\nshoe,42\n',
    'id,size\n1,m\n2,42\n',
    'unit\nkg\nm\n',
    'item,weight\n,n/a\nbox,1.5\n',
    'item,weight\n,kg\n',
  ])('takes a first row of data for data: %j', (content) => {
    expect(rows(content)).toHaveLength(content.split('\n').length - 2);
  });

  test('names a row of units as the cause of a value that is no number', () => {
    const content = 'item,weight\n,kg\nbox,1.5\n';
    expect(() => rows(content, { numbers: ['weight'] })).toThrow('line 2 looks like a row of units');
    expect(rows(content, { numbers: ['weight'], unitsRow: true })).toEqual([{ item: 'box', weight: 1.5 }]);
  });

  test('keeps values as they are', () => {
    expect(rows('a,b\n" x ","1\r\n2"\n5" disk, y\n')).toEqual([
      { a: ' x ', b: '1\r\n2' },
      { a: '5" disk', b: ' y' },
    ]);
    expect(rows('term\nred;green\nblue\n')).toEqual([{ term: 'red;green' }, { term: 'blue' }]);
  });

  test('has numbers only where they are asked for', () => {
    expect(rows('id;price\n007;1.234,5\n008;-0,25\n009;7\n', { numbers: ['price'] })).toEqual([
      { id: '007', price: 1234.5 },
      { id: '008', price: -0.25 },
      { id: '009', price: 7 },
    ]);
    expect(rows('id;price\na;1,234\n', { numbers: ['price'], decimal: ',' })[0].price).toBe(1.234);
    expect(rows('id,price\na,1.234\n', { numbers: ['price'] })[0].price).toBe(1.234);
  });

  test.each<[string | Buffer, string, Partial<RowOptions>?]>([
    ['', 'the file has no rows'],
    ['id,name\n', 'the file has no rows'],
    [Buffer.from(CLEAN, 'latin1'), 'line 2 is not UTF-8'],
    [Buffer.from(CLEAN, 'latin1'), 'line 2 is not UTF-8', { encoding: 'utf8' }],
    [Buffer.from(CLEAN, 'latin1'), 'the file is not SHIFT_JIS', { encoding: 'shift_jis' }],
    [Buffer.from('id\n1\n', 'utf16le'), "or name its encoding, such as encoding: 'windows-1252' or 'utf-16le'"],
    [Buffer.from('id\n1\n', 'utf16le').swap16(), 'the file is not UTF-8'],
    [Buffer.from(`\uFEFF${CLEAN}`, 'utf16le').subarray(0, -1), 'the file is not UTF-16LE'],
    [Buffer.from(Uint32Array.from('\uFEFFid\n1\n', (each) => each.codePointAt(0)).buffer), 'the file is not UTF-16LE'],
    ['PK\x03\x04', 'the file is a workbook'],
    [`${CLEAN}011,Bo,Bonn, Beuel\n`, 'line 4 has 4 values, but there are 3 columns'],
    [`${CLEAN}Total: 2\n`, 'line 4 has 1 value, but there are 3 columns'],
    [`${CLEAN}011,"Bo,Rome\n`, 'after line 3, a quotation mark is never closed'],
    ['a,b\r\n"1\r\n2",3\r\n4\r\n', 'line 4 has 1 value'],
    ['a, b\n"1" 2, 3\n', 'after line 1, text follows a closing quotation mark'],
    [CLEAN.slice(13), 'line 1 looks like values'],
    ['ann@shop.example,hunter2\nbo@shop.example,hunter3\n', 'line 1 looks like values'],
    [`${CLEAN}Total,,\n`, 'line 4 looks like a row of totals, and not like data'],
    ['id,id\n1,2\n', 'the same name for the columns 1 and 2'],
    ['a,b;c\nd,e;f\n', 'say which with the option delimiter'],
    ['id;price\na;1,234\n', "line 2, column price: '1,234' may be 1234 or 1.234", { numbers: ['price'] }],
    ['id,price\na,\n', "line 2, column price: '' is not a number", { numbers: ['price'] }],
    [CLEAN, "numbers: there is no column 'ids'; did you mean 'id'?", { numbers: ['ids'] }],
  ])('names the cause: %#', (content, message, options) => {
    expect(() => rows(content, options)).toThrow(message);
  });

  test('a column is found in capitals too', () => {
    const [row] = rowsOf(Buffer.from('ID,Price\n007,5\n'), { file: 'a.csv', numbers: ['price'] }) as [Record<string, unknown>];
    expect([row['id'], row['price'], row['Price']]).toEqual(['007', 5, 5]);
  });

  test('a row refuses a column that it lacks, and a change', () => {
    const [row] = rowsOf(Buffer.from(CLEAN), { file: 'users.csv' }) as [Record<string, string>];
    expect(() => row['nmae']).toThrow("users.csv: there is no column 'nmae'; did you mean 'name'?");
    expect(() => (row['name'] = 'Bo')).toThrow(TypeError);
    expect(['nmae' in row, { ...row }]).toEqual([false, ROWS[0]]);
  });
});

test.each([
  ['a.csv', 'id,password\n', (id: number) => `${id},"csv-${id}"`, 'csv'],
  ['a.jsonl', '', (id: number) => `{"id":"${id}","password":"jsonl-${id}"}`, 'jsonl'],
])('a late row of %s is made when it is used, and its secret is hidden from then on', (file, header, line, prefix) => {
  const text = header + Array.from({ length: 10_010 }, (_, id) => line(id)).join('\n');
  const all = openRows(readContent(Buffer.from(text), { file }), file);
  expect([all.length, { ...(all.at(10_009) as object) }]).toEqual([10_010, { id: '10009', password: `${prefix}-10009` }]);
  expect(Object.isFrozen(all.at(10_009))).toBe(true);
  expect(hideSecrets(`${prefix}-0 ${prefix}-10008 ${prefix}-10009`)).toBe(`*** ${prefix}-10008 ***`);
});

describe('JSON', () => {
  const lines = ROWS.map((row) => JSON.stringify(row)).join('\r\n\r\n');

  test.each([
    ['a.json', `\uFEFF${JSON.stringify(ROWS, null, 2)}`],
    ['a.json', JSON.stringify({ count: 2, users: ROWS })],
    ['a.json', lines],
    ['a.ndjson', lines],
    ['a.jsonl', JSON.stringify(ROWS, null, 2)],
  ])('%s gives its rows', (file, content) => {
    expect(rows(content, { file })).toEqual(ROWS);
  });

  test('a long id keeps its digits', () => {
    expect(rows('[{"id":9007199254740993,"n":1}]', { file: 'a.json' })).toEqual([{ id: '9007199254740993', n: 1 }]);
  });

  test('an error names its line, and quotes no value', () => {
    expect(() => rows(`${lines}\n{"password":hunter2}`, { file: 'a.jsonl' })).toThrow(
      /^line 4 is not a single JSON value: (?!.*hunter2)/,
    );
  });
});
