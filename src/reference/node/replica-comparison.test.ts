import { expect, test } from 'vitest';
import { COMPARISON_MARK, isMark, ReplicaComparison } from './replica-comparison.ts';

/** Node n1. Each comparison takes the next of `digests` as that of its database. */
function comparisonOf(peers: readonly string[], ...digests: readonly string[]) {
  const said: string[] = [];
  const rest = [...digests];
  const comparison = new ReplicaComparison({
    id: 'n1',
    peers,
    configuration: () => ({ voters: ['n1', ...peers] }),
    digest: async () => rest.shift() as string,
    send: (to, { index, digest }) => said.push(`to ${to}: ${digest} at ${index}`),
    onDigest: () => {},
    onDifference: (index, peer) => said.push(`differs from ${peer} at ${index}`),
    onDamage: (index) => said.push(`damaged at ${index}`),
  });
  return { comparison, said };
}

test('a mark is one, and nothing else is', () => {
  const other = Uint8Array.from(COMPARISON_MARK, (byte, at) => (at === 9 ? byte + 1 : byte));
  expect([isMark(COMPARISON_MARK.slice()), isMark(other), isMark(new Uint8Array())]).toEqual([true, false, false]);
});

test('every peer gets the digest, and equal ones are no news, whoever is first', async () => {
  const { comparison, said } = comparisonOf(['n2', 'n3'], 'good');
  comparison.hear('n2', { index: 7, digest: 'good' });
  await comparison.begin(7);
  comparison.hear('n3', { index: 7, digest: 'good' });
  expect(said).toEqual(['to n2: good at 7', 'to n3: good at 7']);
});

test('the node that a majority contradicts is the damaged one', async () => {
  const { comparison, said } = comparisonOf(['n2', 'n3'], 'bad');
  await comparison.begin(7);
  comparison.hear('n2', { index: 7, digest: 'good' });
  expect(said.slice(2)).toEqual(['differs from n2 at 7']);
  comparison.hear('n3', { index: 7, digest: 'good' });
  expect(said.slice(3)).toEqual(['differs from n3 at 7', 'damaged at 7']);
});

test('a node that one peer contradicts stays, and digests of different indexes are not compared', async () => {
  const { comparison, said } = comparisonOf(['n2', 'n3'], 'good');
  await comparison.begin(7);
  comparison.hear('n2', { index: 7, digest: 'bad' });
  comparison.hear('n3', { index: 7, digest: 'good' });
  comparison.hear('n2', { index: 9, digest: 'other' });
  expect(said.slice(2)).toEqual(['differs from n2 at 7']);
});

test('of two nodes that differ neither is the damaged one', async () => {
  const { comparison, said } = comparisonOf(['n2'], 'one');
  await comparison.begin(7);
  comparison.hear('n2', { index: 7, digest: 'other' });
  expect(said.slice(1)).toEqual(['differs from n2 at 7']);
});

test('an old digest that arrives late does not replace a newer one', async () => {
  const { comparison, said } = comparisonOf(['n2', 'n3'], 'bad');
  comparison.hear('n2', { index: 7, digest: 'good' });
  comparison.hear('n2', { index: 3, digest: 'old' });
  await comparison.begin(7);
  comparison.hear('n3', { index: 7, digest: 'good' });
  expect(said.at(-1)).toBe('damaged at 7');
});
