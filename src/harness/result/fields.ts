// Schemas of the basic field types that many parts of a result share.

import { z } from 'zod';

export const count = z.int().min(0);
export const ms = z.number().min(0);
export const timestamp = z.iso.datetime({ precision: 3 });

/** The phases of a scenario, in order. Every statistic is split by them. */
export const PHASES = ['warmup', 'baseline', 'fault', 'recovery', 'after'] as const;
export const phase = z.enum(PHASES).describe('Every statistic is split by phase');
export type Phase = z.infer<typeof phase>;

/** The outcome of an operation, named as in Jepsen. Unlike in Jepsen, a compare-and-set that found another value is `ok`. */
export const outcome = z
  .enum(['ok', 'fail', 'info'])
  .describe(
    'ok: done, or the response said that a condition of the operation does not hold, as when a compare-and-set finds another value. fail: definitely not applied. info: maybe applied',
  );
export type Outcome = z.infer<typeof outcome>;

export const share = z.number().min(0).max(1);

export const percentile = ms.optional().describe('Nearest rank. Absent without samples');
