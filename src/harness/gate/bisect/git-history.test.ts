import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { openGitHistory } from './git-history.ts';
import { FileRepository } from './testing/file-repository.ts';

test('git tells which commits reach a file, and which rewrite the lines of a commit', { tags: 'heavy' }, async () => {
  using repository = new FileRepository();
  const write = (loops: number, name: string) =>
    repository.commitFiles({ 'a b.js': `loops = ${loops};\n\n\n\nname = '${name}';\n` });
  const good = write(1, 'first');
  const slow = write(9, 'first');
  repository.commitFiles({ 'other.js': 'loops = 1;\n' });
  const renamed = write(9, 'second');
  repository.git('checkout', '--quiet', '-b', 'fix');
  const fix = write(1, 'second');
  repository.git('checkout', '--quiet', 'main');
  const merge = repository.merge('fix');
  const bad = repository.commitFiles({});
  const { signal } = new AbortController();
  const history = openGitHistory({ root: repository.folder, mayUse: (path) => path === 'a b.js', clock: systemClock, signal });

  const reaching = await history.selectReaching(good, await history.listLine(good, bad));
  expect(reaching.map(({ id }) => id)).toEqual([slow, renamed, merge]);
  expect((await history.listRewrites(good, slow, bad)).toSorted()).toEqual([fix, merge].toSorted());
  expect(await history.listRewrites(slow, renamed, bad)).toEqual([]);
});
