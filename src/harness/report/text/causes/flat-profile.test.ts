import { expect, test } from 'vitest';
import { listOwnFunctions } from '../../../observe/profiles/own-functions.ts';
import { listProfileParts } from '../../../observe/profiles/profile-parts.ts';
import { describeFlatProfile } from './flat-profile.ts';

function profile(syncMs: number) {
  const own = (name: string) => ({ name, file: `src/log/${name}.ts`, line: 1 });
  const samples = [
    { ms: 60, stack: [{ name: '(program)', library: 'node' }] },
    { ms: syncMs, stack: [own('sync'), { name: 'datasync', library: 'node:fs' }, { name: 'fdatasync', library: 'node' }] },
    { ms: 13, stack: [own('encode')] },
    { ms: 12, stack: [own('check')] },
  ];
  return { member: 'n1', runtime: 'node', ownFunctions: listOwnFunctions(samples), parts: listProfileParts(samples) };
}

test('a flat profile is split by library and folder, and says what was not sampled', () => {
  expect(describeFlatProfile(profile(15), [{ member: 'n1', figures: { cpu: [0.4], busiestThread: [0.3] } }])).toEqual([
    "n1 has no hot function. By library and folder: Node's native code 60.0%, src/log/ 25.0%, node:fs 15.0%",
    '15.0% is in sync (src/log/sync.ts:1), which calls node:fs',
    '13.0% is in encode (src/log/encode.ts:1)',
    expect.stringContaining('25.0% of its CPU time was outside'),
  ]);
});

test('a profile with a hot function is not flat', () => {
  expect(describeFlatProfile(profile(50))).toEqual([]);
});
