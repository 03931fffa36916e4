// Follows docs/tutorial.md, block by block, as its reader does.

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { blocksOf } from './pages.ts';

/**
 * Saves the files, applies the diffs, runs the commands, and looks for the quoted output.
 * @param folder an empty folder
 * @param install shell command that takes the place of the `npm install` line
 * @returns the exit codes that the page promises for its commands of Windtunnel
 */
export function followTutorial(folder: string, install: string): number[] {
  const promised: number[] = [];
  let printed = '';
  let aliases = '';
  for (const { place, language, name, text } of blocksOf('docs/tutorial.md')) {
    const lines = text.trimEnd().split('\n');
    if (name !== undefined) {
      const path = join(folder, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, language === 'diff' ? patched(readFileSync(path, 'utf8'), lines) : text);
    } else if (language === 'text') {
      for (const line of lines) expect(shapeOf(printed), place).toContain(shapeOf(line));
    } else {
      expect(language, place).toBe('sh');
      for (const line of lines) {
        const code = /# exit code (\d+)$/.exec(line)?.[1];
        if (code !== undefined) promised.push(Number(code));
        if (line.startsWith('alias ')) aliases += `${line}\n`;
        printed = run(line.startsWith('npm install') ? install : aliases + line, folder, Number(code ?? 0));
      }
    }
  }
  return promised;
}

function run(line: string, cwd: string, code: number): string {
  const env = { ...process.env, NO_COLOR: '1', WINDTUNNEL_VERBOSE: '', GITHUB_STEP_SUMMARY: '' };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', line], { cwd, env, encoding: 'utf8', timeout: 300_000 });
  expect(status, `${line}\n${stdout}${stderr}`).toBe(code);
  return stdout;
}

function patched(text: string, diff: readonly string[]): string {
  const without = (sign: string) => diff.flatMap((line) => (line.startsWith(sign) ? [] : `${line.slice(1)}\n`)).join('');
  const parts = text.split(without('+'));
  expect(parts, `one place for\n${diff.join('\n')}`).toHaveLength(2);
  return parts.join(without('-'));
}

/** Leaves out what differs between runs: numbers with their units, and the width of columns. */
function shapeOf(output: string): string {
  return output.replaceAll(/\d[\d.,]*(us|ms|s)?/g, '0').replaceAll(/\s+/g, ' ');
}
