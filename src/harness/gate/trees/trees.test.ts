import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { GatedRepository } from '../testing/gated-repository.ts';
import { prepareTrees } from './trees.ts';

test('an unknown --base names the branches that exist', async () => {
  await using cleanup = new AsyncDisposableStack();
  const repository = new GatedRepository();
  cleanup.defer(() => rmSync(repository.folder, { recursive: true }));
  repository.commit({ steps: 1, messages: 1 });
  repository.git('branch', 'fix');
  const { folder } = repository;
  const { signal } = new AbortController();
  const options = { checkout: folder, folder, base: 'master', head: undefined, clock: systemClock, signal, onStep: () => {} };
  await expect(prepareTrees(options, cleanup)).rejects.toThrow(/'master' is not a commit of .*\. The branches are: fix, main$/);
});
