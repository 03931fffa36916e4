// The `console` of scripts. As in k6, it writes to standard error by default, and shows objects as JSON.

import { appendFileSync } from 'node:fs';
import { attempt } from '../../runtime/attempt.ts';
import { systemClock } from '../../runtime/clock.ts';
import { plain } from '../../runtime/plain-text.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import type { JobSettings } from './job-settings.ts';

const LEVELS = { log: 'info', info: 'info', warn: 'warning', error: 'error' } as const;

function show(value: unknown): string {
  return (
    (typeof value === 'object' && !(value instanceof Error) ? attempt(() => JSON.stringify(value)) : undefined) ?? String(value)
  );
}

export function writeLog({ logOutput, logFormat }: JobSettings, level: string, text: string): void {
  if (logOutput === 'none') return;
  // Standard output is how a script hands a token to another program. Hiding comes before the format, so that JSON stays valid.
  const message = logOutput === 'stdout' ? text : hideSecrets(text);
  const line =
    logFormat === 'json'
      ? JSON.stringify({ level, msg: message, source: 'console', time: new Date(systemClock.wallTime()) })
      : (logFormat === 'raw' ? '' : `${level.slice(0, 4).toUpperCase()} `) + message.split('\n').map(plain).join('\n');
  if (typeof logOutput === 'string') process[logOutput].write(`${line}\n`);
  else appendFileSync(logOutput.path, `${line}\n`);
}

export function scriptConsole(script: {
  readonly isQuiet: boolean;
  readonly settings: JobSettings;
}): Record<string, (...values: unknown[]) => void> {
  const writers = Object.entries(LEVELS).map(([name, level]) => {
    const write = (...values: unknown[]): void => {
      if (!script.isQuiet) writeLog(script.settings, level, values.map(show).join(' '));
    };
    return [name, write] as const;
  });
  // k6 shows `debug` only when it is asked to be verbose.
  return { ...Object.fromEntries(writers), debug: () => {} };
}
