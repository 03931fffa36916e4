// Tests that every log must pass, on any disk.

import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { Base, Entry, HardState } from '../../raft/protocol.ts';
import type { RaftLog } from '../log.ts';
import type { LogRecord } from '../log-format.ts';

/** A simple reference model of a log's content. */
export class LogModel {
  hardState: HardState = { term: 0, votedFor: undefined };
  base: Base = { index: 0, term: 0, configuration: { voters: [] } };
  entries: Entry[] = [];

  apply(records: readonly LogRecord[]): void {
    for (const { hardState, base, entries } of records) {
      this.hardState = hardState ?? this.hardState;
      if (base !== undefined) {
        this.base = base;
        this.entries = [];
      }
      const [first] = entries;
      if (first !== undefined) this.entries = [...this.entries.slice(0, first.index - this.base.index - 1), ...entries];
    }
  }

  get lastIndex(): number {
    return this.base.index + this.entries.length;
  }

  after(index: number): LogModel {
    const shorter = this.copy();
    const last = this.entries.find((entry) => entry.index === index);
    if (last === undefined) return shorter;
    shorter.base = { ...this.base, index, term: last.term };
    shorter.entries = this.entries.filter((entry) => entry.index > index);
    return shorter;
  }

  copy(): LogModel {
    const copy = new LogModel();
    copy.hardState = this.hardState;
    copy.base = this.base;
    copy.entries = [...this.entries];
    return copy;
  }
}

export const contentOf = ({ hardState, base, entries }: Pick<RaftLog, 'hardState' | 'base' | 'entries'>) => ({
  hardState: { ...hardState },
  base,
  entries: entries.map((entry) => ({ ...entry, data: Buffer.from(entry.data).toString('hex') })),
});

/**
 * Random records that a core could persist next, given the model's state.
 * @param committedIndex entries up to here are not replaced
 */
export function randomBatch(random: Random, model: LogModel, committedIndex = model.base.index): LogRecord[] {
  const after = model.copy();
  return Array.from({ length: random.pick([1, 1, 2, 5]) }, () => {
    const newTerm = random.chance(0.3);
    const term = after.hardState.term + (newTerm || after.hardState.term === 0 ? random.integer(1, 3) : 0);
    const hardState = term !== after.hardState.term ? { term, votedFor: random.pick([undefined, 'n1', 'node-2']) } : undefined;
    const end = after.lastIndex + 1;
    const from = random.chance(0.2) ? random.integer(committedIndex + 1, end) : end;
    const entries: Entry[] = Array.from({ length: random.pick([0, 1, 1, 3, 10]) }, (_, at) => ({
      index: from + at,
      term,
      kind: random.chance(0.1) ? 'noop' : 'command',
      data: Uint8Array.from({ length: random.pick([0, 1, 20, 200]) }, () => random.integer(0, 255)),
    }));
    const record = { hardState, entries };
    after.apply([record]);
    return record;
  });
}

/**
 * @param open opens the log that the previous call left behind; `reset` starts with an empty disk.
 */
export function describeLogContract(
  name: string,
  { open, reset }: { open: () => Promise<RaftLog>; reset: () => Promise<void> },
): void {
  describe(`log on ${name}`, () => {
    let log: RaftLog;
    beforeEach(async () => {
      await reset();
      log = await open();
    });
    afterEach(() => log.close());

    const reopen = async () => {
      await log.close();
      log = await open();
    };
    const entry = (index: number, term: number): Entry => ({
      index,
      term,
      kind: 'command',
      data: Uint8Array.from([index, term]),
    });

    test('a new log is empty', () => {
      expect(contentOf(log)).toEqual(contentOf(new LogModel()));
      expect(log.cut).toBeUndefined();
    });

    test('what was appended is there again, and entries replace from their first index on', async () => {
      await log.append([
        { hardState: { term: 1, votedFor: 'a' }, entries: [entry(1, 1), entry(2, 1)] },
        { hardState: undefined, entries: [entry(3, 1)] },
      ]);
      await log.append([{ hardState: { term: 2, votedFor: undefined }, entries: [] }]);
      await log.append([{ hardState: undefined, entries: [entry(2, 2)] }]);
      await reopen();
      expect(log.hardState).toEqual({ term: 2, votedFor: undefined });
      expect(log.entries).toMatchObject([entry(1, 1), entry(2, 2)].map(({ index, term }) => ({ index, term })));
    });

    test('what was compacted is gone after a while, and everything else is there', async () => {
      const term = 3;
      await log.append([{ hardState: { term, votedFor: 'a' }, entries: [] }]);
      for (let index = 1; index <= 100; index++) {
        await log.append([{ hardState: undefined, entries: [{ ...entry(index, term), data: new Uint8Array(300) }] }]);
        log.compact(index - 5);
      }
      await reopen();
      expect(log.hardState).toEqual({ term, votedFor: 'a' });
      // Two segments have room for a dozen entries.
      expect(log.base.index).toBeGreaterThan(80);
      expect(log.base).toMatchObject({ term });
      expect(log.base.index).toBeLessThanOrEqual(95);
      expect(log.entries.map(({ index }) => index)).toEqual(
        Array.from({ length: 100 - log.base.index }, (_, at) => log.base.index + at + 1),
      );
    });

    test('a log that begins anew holds nothing of what was before', async () => {
      const base = { index: 9, term: 2, configuration: { voters: ['a', 'b', 'c'] } };
      await log.append([
        { hardState: { term: 1, votedFor: 'a' }, entries: [entry(1, 1), entry(2, 1)] },
        { hardState: { term: 4, votedFor: undefined }, base, entries: [] },
        { hardState: undefined, entries: [entry(10, 4)] },
      ]);
      await reopen();
      expect(log).toMatchObject({ base, hardState: { term: 4, votedFor: undefined }, entries: [{ index: 10, term: 4 }] });
      const gap = async () => log.append([{ hardState: undefined, entries: [entry(12, 4)] }]);
      await expect(gap()).rejects.toThrow('entry 12');
      await log.append([{ hardState: undefined, base: { ...base, index: 50 }, entries: [entry(51, 4)] }]);
      await reopen();
      expect(log).toMatchObject({ base: { index: 50 }, hardState: { term: 4 }, entries: [{ index: 51 }] });
    });

    test.each([1, 2, 3, 4, 5, 6])('random batches, compacted and reopened now and then (seed %d)', async (seed) => {
      const random = new Random(seed);
      let model = new LogModel();
      let committedIndex = 0;
      const compare = () => {
        expect(log.base.index).toBeLessThanOrEqual(Math.max(committedIndex, model.base.index));
        expect(contentOf(log)).toEqual(contentOf(model.after(log.base.index)));
        expect(log.cut).toBeUndefined();
      };
      for (let round = 0; round < 60; round++) {
        const appends = Array.from({ length: random.pick([1, 1, 4]) }, () => {
          const batch = randomBatch(random, model, committedIndex);
          if (random.chance(0.03)) {
            const { configuration } = model.base;
            const base = {
              index: model.lastIndex + random.integer(1, 9),
              term: Math.max(1, model.hardState.term),
              configuration,
            };
            batch.splice(0, batch.length, { hardState: undefined, base, entries: [] });
            committedIndex = base.index;
          }
          model.apply(batch);
          return log.append(batch);
        });
        await Promise.all(appends);
        committedIndex = random.integer(committedIndex, model.lastIndex);
        if (random.chance(0.5)) log.compact(random.integer(0, committedIndex));
        if (!random.chance(0.15)) continue;
        await reopen();
        compare();
        model = model.after(log.base.index);
      }
      await reopen();
      compare();
    });

    test('what does not follow on the log is a bug of the caller, and nothing of it is written', async () => {
      await log.append([{ hardState: { term: 2, votedFor: undefined }, entries: [entry(1, 2)] }]);
      const append = async (record: LogRecord) => log.append([record]);
      await expect(append({ hardState: undefined, entries: [entry(3, 2)] })).rejects.toThrow('entry 3');
      await expect(append({ hardState: undefined, entries: [entry(0, 2)] })).rejects.toThrow('entry 0');
      await expect(append({ hardState: undefined, entries: [entry(2, 1)] })).rejects.toThrow('term 1');
      await expect(append({ hardState: undefined, entries: [entry(2, 2), entry(4, 2)] })).rejects.toThrow('entry 4');
      await expect(append({ hardState: { term: 1, votedFor: undefined }, entries: [] })).rejects.toThrow('term 1');
      await log.append([{ hardState: undefined, entries: [entry(2, 2)] }]);
      await reopen();
      expect(log.entries.map(({ index }) => index)).toEqual([1, 2]);
    });

    test('closing waits for what was appended, and what comes later is refused', async () => {
      const appended = log.append([{ hardState: { term: 1, votedFor: undefined }, entries: [entry(1, 1)] }]);
      await log.close();
      await appended;
      await expect(log.append([])).rejects.toMatchObject({ code: 'log-closed' });
      await reopen();
      expect(log.entries.length).toBe(1);
    });
  });
}
