import { expect, test } from 'vitest';
import { placeResults } from './ancestry.ts';

/** `commits` is like 'a b:a m:b,x', and `results` like 'b a@feature', in the order of time. A star marks uncommitted changes. */
function place(commits: string, tip: string, results: string): string {
  const entries = commits.split(' ').map((each) => each.split(':'));
  const parents = new Map(entries.map(([commit = '', own]) => [commit, own?.split(',') ?? []]));
  const graph = { parents, hashes: new Map([...parents.keys()].map((each) => [each, each])), mainTips: [tip] };
  const origins = results.split(' ').map((each, day) => {
    const [commit, branch] = each.replace('*', '').split('@');
    return { commit, branch, dirty: each.includes('*'), startedAt: new Date(Date.UTC(2026, 0, 1 + day)).toISOString() };
  });
  return placeResults(origins, graph)
    .map(({ result, branch }) => [result.commit, branch ?? []].flat().join('@'))
    .join(' ');
}

test.each([
  ['filled in backwards', 'a b:a c:b', 'c', 'c b a', 'a b c'],
  ['a branch from the tip', 'a b:a x:b', 'b', 'a@main x@fix b@main', 'a b x@fix'],
  ['branches without names', 'a x:a b:a y:x z:a', 'b', 'a x y z b', 'a x@y b y@y z@z'],
  ['a merged branch beside measured commits', 'a x:a b:a m:b,x', 'm', 'a x b m', 'a x@x b m'],
  ['the merge of git pull', 'a b:a c:b x:a m:x,c', 'm', 'a b c m', 'a b c m'],
  ['a new branch, with and without changes', 'a', 'a', 'a@main a@fix a*@fix', 'a a a@fix'],
  ['an amended commit of the main branch', 'a x:a b:a', 'b', 'a@main x@main b@main', 'a x b'],
  ['unknown commits', 'c d:c', 'd', 'a@main x@fix b d@main c@main', 'a x@fix b c d'],
  ['no repository', 'z', 'z', 'b@trunk x@fix a@trunk', 'b x@fix a'],
])('%s', (_, commits, tip, results, expected) => {
  expect(place(commits, tip, results)).toBe(expected);
});
