import { parse } from 'csv-parse/sync';
import { expect, test } from 'vitest';
import { attempt } from '../../../runtime/attempt.ts';
import { Random } from '../../../runtime/random.ts';
import { type Dialect, RecordReader } from './csv-records.ts';

const PIECES = ['a', 'é', ',', ',', '::', ':', '"', '""', '"x"', ' ', '\n', '\r\n', '\r'];

function readAll(text: string, dialect: Dialect): string[][] {
  const reader = new RecordReader(Buffer.from(text), dialect);
  const records: string[][] = [];
  while (!reader.isDone) records.push(reader.read());
  return records;
}

function readWithLibrary(text: string, { delimiter, trims }: Dialect): string[][] {
  const options = {
    delimiter,
    trim: trims,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
  };
  return parse(text, options);
}

test('random texts have the records that csv-parse finds, or both refuse them', () => {
  const random = new Random(1);
  for (let round = 0; round < 2_000; round++) {
    const text = Array.from({ length: random.integer(1, 10) }, () => random.pick(PIECES)).join('');
    const dialect = { delimiter: random.pick([',', '::']), trims: round % 2 === 0 };
    // The library takes two quoted values in one cell if the first is empty.
    if (dialect.trims && /"" +"/.test(text)) continue;
    const [ours, theirs] = [readAll, readWithLibrary].map((read) =>
      attempt(() => read(text, dialect).filter((cells) => cells.join('') !== '')),
    );
    expect(ours, JSON.stringify({ text, dialect })).toEqual(theirs);
  }
});
