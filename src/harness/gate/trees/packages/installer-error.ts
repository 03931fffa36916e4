// Shortens the output of a failed install. Installers name the package where their error begins, and end with general hints.

import { excerpt } from '../../../../runtime/plain-text.ts';

const ERROR_LINE = /^\s*(×|╰─▶|error\b|\S*Error\b|Failed\b|Unable\b|Because\b|Note: This error)/i;
const MAX_LINES = 6;
const MAX_LINE_LENGTH = 250;

export function summariseInstallerError(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  // pip names a package that it cannot build only when it begins to fetch it.
  const firstError = lines.findIndex((line) => ERROR_LINE.test(line));
  const fetched = lines.filter((line) => line.startsWith('Collecting ')).slice(-1);
  const errors =
    firstError < 0
      ? lines.slice(-MAX_LINES)
      : [...new Set(lines.filter((line, at) => ERROR_LINE.test(line) || at === firstError + 1))];
  const shown = errors.length <= MAX_LINES ? errors : [...errors.slice(0, MAX_LINES / 2), ...errors.slice(-MAX_LINES / 2)];
  return [...fetched, ...shown].map((line) => excerpt(line.trim(), MAX_LINE_LENGTH)).join(' | ');
}
