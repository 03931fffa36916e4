// Runs two examples, and puts their output into README.md and their page into docs/report.png. It needs PostgreSQL, Redis,
// Chromium and `npm ci --prefix examples`, and takes two minutes on an idle machine.

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startChromium } from '../src/harness/report/page/testing/chromium.ts';
import { known } from '../src/runtime/assert.ts';
import { EXIT } from '../src/runtime/exit-code.ts';
import { ProgramError, runProgram } from '../src/runtime/program.ts';

const ROOT = resolve(import.meta.dirname, '..');
const README = join(ROOT, 'README.md');
const PICTURE = { width: 1_200, height: 900 };
const results = mkdtempSync(join(tmpdir(), 'windtunnel-pictures-'));

/** Runs a command that must fail with `code`, and returns what it printed. */
async function outputOf(args: readonly string[], code: number, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const command = [process.execPath, 'bin/windtunnel.js', ...args, '--results', results];
  try {
    await runProgram(command, { cwd: ROOT, env: { ...process.env, NO_COLOR: '1', ...env } });
  } catch (error) {
    if (error instanceof ProgramError && error.end.code === code) return error.stdout;
    throw error;
  }
  throw new Error(`windtunnel ${args.join(' ')} passed, but the README needs exit code ${code}: try again`);
}

/** Replaces the README's code block after the comment `name` with the command and the chosen parts of its output. */
function quote(name: string, args: readonly string[], output: string, parts: readonly RegExp[]): void {
  const chosen = parts.map((part) => known(part.exec(output)?.[0], `the output matches ${part}:\n${output}`).trimEnd());
  const block = new RegExp(`(?<=<!-- ${name} -->\n\`\`\`\n)[^]*?(?=\`\`\`)`);
  const text = [`$ npx --no-install windtunnel ${args.join(' ')}`, ...chosen, ''].join('\n');
  writeFileSync(
    README,
    readFileSync(README, 'utf8').replace(block, () => text),
  );
}

async function photograph(page: string): Promise<void> {
  await using browser = await startChromium();
  const tab = await browser.newPage({ viewport: PICTURE });
  await tab.goto(pathToFileURL(page).href);
  await tab.screenshot({ path: join(ROOT, 'docs', 'report.png') });
}

try {
  const crash = ['run', 'examples/postgres/durability.scenario.ts'];
  quote('crash', crash, await outputOf(crash, EXIT.violated), [
    /^ +violated: .*\n(?: .*\n)*? +event .*$/m,
    /^ +✗ correctness violated.*$/m,
  ]);
  await photograph(join(results, known(globSync('*/report.html', { cwd: results })[0], 'the run has a page')));
  const matrix = ['resilience', 'examples/fragile-shop/shop.scenario.ts', '--only', 'db:basic'];
  quote('matrix', matrix, await outputOf(matrix, EXIT.thresholds, { WEAKNESS: 'hangs' }), [/^ +GET .*\n(?: .*\n)+/m]);
} finally {
  rmSync(results, { recursive: true, force: true });
}
