import { Random } from '../../../runtime/random.ts';
import { FRAME_HEADER_BYTES, HEADER_BYTES } from '../log-format.ts';
import { LogDamagedError } from '../log-replay.ts';
import { openLogIn } from '../log.ts';
import { contentOf, LogModel, randomBatch } from './log-contract.ts';
import type { SimulatedLogFolder } from '../../../simulate/simulated-log-folder.ts';

/**
 * Appends random batches. Returns what the log held after each frame, beginning with the empty log.
 */
export async function fill(target: SimulatedLogFolder, seed: number, batches: number, segmentBytes = 3_072): Promise<LogModel[]> {
  const random = new Random(seed);
  const models = [new LogModel()];
  const log = await openLogIn(target, { segmentBytes });
  for (let at = 0; at < batches; at++) {
    const model = (models.at(-1) as LogModel).copy();
    const batch = randomBatch(random, model).filter(({ hardState, entries }) => hardState !== undefined || entries.length > 0);
    if (batch.length === 0) continue;
    model.apply(batch);
    await log.append(batch);
    models.push(model);
  }
  await log.close();
  return models;
}

/** Segments, oldest first. */
export const names = async (target: SimulatedLogFolder) =>
  (await target.list())
    .map(({ name }) => name)
    .filter((name) => name.endsWith('.wal'))
    .sort();

export async function openDamaged(target: SimulatedLogFolder) {
  try {
    const log = await openLogIn(target, { segmentBytes: 3_072 });
    await log.close();
    return { refused: undefined, content: contentOf(log), cut: log.cut };
  } catch (error) {
    if (error instanceof LogDamagedError) return { refused: error, content: undefined, cut: undefined };
    throw error;
  }
}

export function frameStarts(segment: Buffer): number[] {
  const starts: number[] = [];
  for (let offset = HEADER_BYTES; offset < segment.byteLength; offset += FRAME_HEADER_BYTES + segment.readUInt32LE(offset + 4))
    starts.push(offset);
  return starts;
}
