import { expect, test } from 'vitest';
import { withoutBlockedWork } from './confined-survey.ts';

const entry = (from: string, counts = {}) => ({ effect: { from }, missing: 0, twice: 0, ...counts });

test.for([{ missing: 3 }, { twice: 1 }, { backlog: { waiting: 9 } }])('blocked work with %j becomes a note', (counts) => {
  const kept = [entry('mailer'), entry('indexer', counts)];
  const { ledger, notes } = withoutBlockedWork({ ledger: { entries: [entry('mailer', counts), ...kept] } }, ['mailer']);
  expect(ledger?.entries).toEqual(kept);
  expect(notes).toEqual([expect.stringContaining('some jobs of `mailer`')]);
});
