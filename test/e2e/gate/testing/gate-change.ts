// Commits two versions of a project, and gates the second.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { windtunnelIn } from '../../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../../src/harness/gate/testing/gated-repository.ts';
import { type Gate, gateSchema } from '../../../../src/harness/result/documents/gate.ts';

export type Files = Readonly<Record<string, string>>;

export async function gateChange(base: Files, head: Files, exitCode: number, flags = ['--counts-only']): Promise<Gate> {
  using repository = new GatedRepository();
  mkdirSync(join(repository.folder, 'results'));
  for (const files of [base, head]) {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(repository.folder, name), text);
    repository.commit({ steps: 1, messages: 1 });
  }
  const { out, err } = await windtunnelIn(repository.folder, [
    'gate',
    './shop.scenario.ts',
    '--base=HEAD~1',
    '--format=json',
    ...flags,
  ]);
  expect(out, err).not.toBe('');
  const gate = gateSchema.parse(JSON.parse(out));
  expect(gate.exit.code, gate.exit.reasons.join('\n')).toBe(exitCode);
  return gate;
}

export const NIGHTLY = { tags: 'nightly', timeout: 300_000 };
