// Parses --min-change.

import type { GateOptions } from '../../harness/gate/gate-options.ts';
import type { Inputs } from '../../harness/inputs/inputs.ts';
import { attempt } from '../../runtime/attempt.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { hasScenario } from './read-subjects.ts';

/** Like `parseMinChange`, and refuses a duration where no request has one. @throws UsageError */
export function readMinChange(value: string | undefined, inputs: Inputs): Pick<GateOptions, 'minChange' | 'minChangeMs'> {
  const parsed = parseMinChange(value);
  if (parsed.minChangeMs !== undefined && !hasScenario(inputs))
    throw new UsageError(
      'a duration in --min-change requires a scenario or a compose file. For benchmarks, give a share such as 10%',
    );
  return parsed;
}

/** Reads a share, a duration, or both with a comma between them. @throws UsageError */
export function parseMinChange(value: string | undefined): Pick<GateOptions, 'minChange' | 'minChangeMs'> {
  const parsed: { minChange?: number; minChangeMs?: number } = {};
  for (const part of value?.split(',') ?? []) {
    const percent = Number(/^(\d{1,9}(?:\.\d+)?)%$/.exec(part)?.[1] ?? 0);
    const ms = /[a-z]$/.test(part) ? attempt(() => parseDuration(part)) : undefined;
    if (percent > 0 && parsed.minChange === undefined) parsed.minChange = percent / 100;
    else if (ms !== undefined && ms > 0 && parsed.minChangeMs === undefined) parsed.minChangeMs = ms;
    else
      throw new UsageError(
        `--min-change takes a share above 0, such as 100% for a factor of 2, a duration such as 5ms, or both, as in 20%,5ms, not '${value}'`,
      );
  }
  return parsed;
}
