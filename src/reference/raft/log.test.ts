import { describe, expect, test } from 'vitest';
import { AssertionError } from '../../runtime/assert.ts';
import { Random } from '../../runtime/random.ts';
import { Log } from './log.ts';
import type { Entry } from './protocol.ts';

const entry = (index: number, term: number, size = 1): Entry => ({ index, term, kind: 'command', data: new Uint8Array(size) });
const BEGINNING = { index: 0, term: 0, configuration: { voters: ['a'] } };
const logOf = (...terms: number[]) =>
  new Log(
    BEGINNING,
    terms.map((term, at) => entry(at + 1, term)),
  );

describe('log', () => {
  test('knows its end and the term at each index', () => {
    const log = logOf(1, 1, 3);
    expect([log.lastIndex, log.lastTerm]).toEqual([3, 3]);
    expect([0, 1, 3, 4].map((index) => log.termAt(index))).toEqual([0, 1, 3, undefined]);
    expect(log.matches(0, 0)).toBe(true);
    expect(log.matches(3, 1)).toBe(false);
    expect([logOf().lastIndex, logOf().lastTerm]).toEqual([0, 0]);
  });

  test('appends only what continues it', () => {
    const log = logOf(1, 3);
    expect(() => log.append([entry(4, 3)])).toThrow('an appended entry has index 4, but the next index is 3');
    expect(() => log.append([entry(3, 2)])).toThrow('an appended entry has term 2, which is lower than the last term 3');
    expect(() => log.truncateFrom(3)).toThrow(AssertionError);
  });

  test('finds the first entry that it lacks', () => {
    const log = logOf(1, 1, 2);
    expect(log.firstMissing([entry(2, 1), entry(3, 2)])).toBe(2);
    expect(log.firstMissing([entry(2, 1), entry(3, 3)])).toBe(1);
    expect(log.firstMissing([entry(3, 2), entry(4, 2)])).toBe(1);
    expect(log.firstMissing([])).toBe(0);
  });

  test('slices are repeated from memory, but never across a change', () => {
    const log = logOf(1, 1, 1);
    const slice = log.slice(2, 10, 10);
    expect(log.slice(2, 10, 10)).toBe(slice);
    expect(log.slice(2, 1, 10).length).toBe(1);
    expect(log.slice(2, 10, 10).length).toBe(2);
    log.truncateFrom(3);
    log.append([entry(3, 2)]);
    expect(log.slice(2, 10, 10).map(({ term }) => term)).toEqual([1, 2]);
    expect(slice.map(({ term }) => term)).toEqual([1, 1]);
    expect(log.slice(4, 10, 10)).toEqual([]);
  });

  test('the last index up to a term is the one that a scan finds', () => {
    const random = new Random(11);
    for (let round = 0; round < 300; round++) {
      let term = 1;
      const log = logOf(...Array.from({ length: random.integer(0, 12) }, () => (term += random.integer(0, 2))));
      for (let index = 0; index <= log.lastIndex + 2; index++) {
        for (let upTo = 0; upTo <= term + 1; upTo++) {
          let scanned = Math.min(index, log.lastIndex);
          while (scanned > 0 && (log.termAt(scanned) ?? 0) > upTo) scanned--;
          expect(log.lastIndexUpToTerm(index, upTo)).toBe(scanned);
        }
      }
    }
  });

  test('that was compacted answers like the whole one, from its base on', () => {
    const random = new Random(12);
    for (let round = 0; round < 100; round++) {
      let term = 1;
      const terms = Array.from({ length: random.integer(1, 12) }, () => (term += random.integer(0, 2)));
      const whole = logOf(...terms);
      const log = logOf(...terms);
      const base = random.integer(1, whole.lastIndex);
      log.compact(base, 0);
      expect(log.base).toEqual({ ...BEGINNING, index: base, term: whole.termAt(base) });
      expect([log.lastIndex, log.lastTerm]).toEqual([whole.lastIndex, whole.lastTerm]);
      for (let index = 0; index <= whole.lastIndex + 2; index++) {
        expect(log.termAt(index)).toBe(index < base ? undefined : whole.termAt(index));
        for (let upTo = 0; upTo <= term + 1; upTo++) {
          const agrees = whole.lastIndexUpToTerm(index, upTo);
          if (agrees >= base) expect(log.lastIndexUpToTerm(index, upTo)).toBe(agrees);
          else expect(log.lastIndexUpToTerm(index, upTo)).toBeLessThan(base);
        }
      }
      const all = whole.range(1, whole.lastIndex);
      expect(log.firstMissing(all)).toBe(all.length);
      expect(log.range(base + 1, log.lastIndex)).toEqual(all.slice(base));
      expect(log.slice(base + 1, 3, 1_000)).toEqual(all.slice(base, base + 3));
      log.append([entry(log.lastIndex + 1, term)]);
      log.truncateFrom(base + 1);
      expect([log.lastIndex, log.bytes]).toEqual([base, 0]);
    }
  });

  test('keeps as many of its last bytes as it is told to', () => {
    const log = new Log(
      BEGINNING,
      [100, 100, 5_000, 100].map((size, at) => entry(at + 1, 1, size)),
    );
    const { bytes } = log;
    log.compact(4, bytes);
    expect(log.base.index).toBe(0);
    log.compact(4, 5_000);
    expect(log.base.index).toBe(2);
    log.compact(4, 0);
    expect([log.base.index, log.bytes]).toEqual([4, 0]);
  });
});

test('the bytes after an index leave out what was replaced or forgotten', () => {
  const sized = (index: number, bytes: number) => ({ index, term: 1, kind: 'command' as const, data: new Uint8Array(bytes) });
  const log = new Log({ index: 0, term: 0, configuration: { voters: ['a'] } }, [sized(1, 1), sized(2, 2), sized(3, 4)]);
  log.truncateFrom(3);
  log.append([sized(3, 8)]);
  log.compact(1, 0);
  expect([0, 1, 2, 3].map((index) => log.bytesAfter(index))).toEqual([410, 410, 208, 0]);
});
