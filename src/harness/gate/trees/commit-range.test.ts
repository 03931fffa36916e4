import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { GatedRepository } from '../testing/gated-repository.ts';
import { mainLine, parseRange, resolveRange } from './commit-range.ts';

test('a range has two ends, and the second is HEAD by default', () => {
  expect(parseRange('v1.0..origin/main', 'bisect')).toEqual({ from: 'v1.0', to: 'origin/main' });
  expect(parseRange('HEAD~9..', 'bisect')).toEqual({ from: 'HEAD~9', to: 'HEAD' });
  for (const text of ['main', '..main', 'a...b', 'a..b..c', ''])
    expect(() => parseRange(text, '--commits')).toThrow(/^--commits takes two commits with two dots/);
});

test('a range lists merged commits, and a wrong range says what to write', { tags: 'heavy' }, async () => {
  using repository = new GatedRepository();
  const resolve = (text: string, folder = repository.folder) => resolveRange(folder, parseRange(text, 'bisect'), systemClock);
  const commit = () => repository.commit({ steps: 1, messages: 1 });
  const fork = commit();
  const main = commit();
  repository.git('checkout', '--quiet', '-b', 'feature', fork);
  const feature = repository.commit({ steps: 2, messages: 1 });
  await expect(resolve('main..feature')).rejects.toThrow(`write ${fork.slice(0, 12)}..feature`);
  repository.git('checkout', '--quiet', 'main');
  repository.git('-c', 'user.name=t', '-c', 'user.email=t@t', 'merge', '--quiet', '--no-gpg-sign', '-m', 'Merge <b>', 'feature');

  const range = await resolve(`${fork}..`);
  expect(range.to).toMatchObject({ parents: [main, feature], subject: 'Merge <b>' });
  expect(range.commits.map(({ id }) => id).toSorted()).toEqual([main, feature, range.to.id].toSorted());
  expect(mainLine(range).map(({ id }) => id)).toEqual([main, range.to.id]);
  expect(mainLine(await resolve('feature..main'))).toEqual([range.to]);

  await expect(resolve('main..feature')).rejects.toThrow('write feature..main');
  await expect(resolve('main..HEAD')).rejects.toThrow('has no commits');
  await expect(resolve('mian..')).rejects.toThrow(/^'mian' is not a commit.*The branches are/);
  repository.git('clone', '--quiet', '--depth', '1', `file://${repository.folder}`, 'shallow');
  await expect(resolve('HEAD~1..', join(repository.folder, 'shallow'))).rejects.toThrow('git fetch --unshallow');
  rmSync(join(repository.folder, '.git'), { recursive: true });
  await expect(resolve('main..feature')).rejects.toThrow('is not a git checkout');
});
