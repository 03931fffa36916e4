// @module-tag nightly
// Runs the first command on mature applications, and compares its counts with the log of their databases.

import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { APPS, listInputs, USUAL_APPS } from './apps.ts';
import { readLoggedStatements } from './database-log.ts';

const folder = scenarioFolder('apps');

test.for(process.env['APPS']?.split(',') ?? USUAL_APPS)('%s', { timeout: 3_600_000 }, async (name) => {
  const app = APPS.find((each) => each.name === name);
  expect(existsSync(join(import.meta.dirname, '.installed', name, 'complete')), `run test/apps/install ${name}`).toBe(true);
  const { code, out, err } = await windtunnelIn(folder.path, ['run', ...listInputs(app)]);
  process.stdout.write(err + out);
  expect.soft(code).toBe(0);

  const [{ survey, requests }] = JSON.parse(readFileSync(globSync(join(folder.path, 'results/*/run.json'))[0], 'utf8')).scenarios;
  const succeeded = requests.filter((row) => row.load !== undefined && row.name !== undefined && row.count > row.failed);
  expect.soft(succeeded.length).toBeGreaterThanOrEqual(app.minRoutes);

  const logged = await readLoggedStatements(app);
  expect(Object.values(logged).flat()).not.toEqual([]);
  for (const [route, statements] of Object.entries(logged)) {
    const { figures, open } = survey.routes.find((each) => each.name === route);
    const { min, max } = figures.statements ?? { min: 0, max: 0 };
    const line = `${name}: ${route}: ${min} to ${max} statements in the survey, ${statements.length} in the log`;
    process.stdout.write(`${line}\n`);
    // A route that a job has met has a range, which must contain the true count.
    const isRight = open === undefined ? min === statements.length : min <= statements.length && statements.length <= max;
    expect.soft(isRight, [line, ...statements].join('\n')).toBe(true);
  }
});
