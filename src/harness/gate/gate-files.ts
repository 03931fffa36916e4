// Writes and reads the folder results/<UTC>-<commit>-gate: gate.json, gate.md, gate.html and CPU profiles of slower benchmarks.

import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { assert } from '../../runtime/assert.ts';
import { renderGateMarkdown } from '../report/formats/gate-markdown.ts';
import { renderGatePage } from '../report/page/gate-page.ts';
import { readChecked } from '../result/storage/checked-json.ts';
import { createResultFolder } from '../result/storage/files.ts';
import { type Gate, GATE_FILE, GATE_VERSION, gateSchema } from '../result/documents/gate.ts';
import { layOut } from '../result/storage/layout.ts';
import { writeWhole } from '../result/storage/whole-file.ts';
import type { GateOutcome } from './prepared-gate.ts';
import { storedGateSchema } from '../result/storage/migrations/gate.ts';

/** Writes each file atomically. The id of the returned gate is the name of its folder. */
export async function writeGate(
  results: string,
  { gate, profiles }: GateOutcome,
): Promise<{ readonly path: string; readonly gate: Gate }> {
  const { id, folder } = await createResultFolder(results, gate.id);
  const named = { ...gate, id };
  const checked = gateSchema.safeParse(named);
  assert(checked.success, `the gate does not fit its schema: ${checked.error?.message ?? ''}`);
  const path = join(folder, GATE_FILE);
  await writeWhole(path, (file) => file.writeFile(layOut(named)));
  await writeWhole(join(folder, 'gate.md'), (file) => file.writeFile(renderGateMarkdown(named)));
  await writeWhole(join(folder, 'gate.html'), (file) => file.writeFile(renderGatePage(named)));
  for (const [name, profile] of profiles) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeWhole(join(folder, name), (file) => file.writeFile(profile));
  }
  return { path, gate: named };
}

export async function listGates(results: string): Promise<string[]> {
  const names = await readdir(results, { recursive: false }).catch(() => [] as string[]);
  return names
    .filter((name) => name.includes('-gate'))
    .sort()
    .map((name) => join(results, name, GATE_FILE));
}

/** @throws ResultError naming the file and the field that does not fit */
export function readGate(path: string): Promise<Gate> {
  return readChecked(path, storedGateSchema, 'gate', GATE_VERSION);
}
