import { expect, test } from 'vitest';
import { countedScenario, CRASH } from '../../../verdict/testing/counted-scenario.ts';
import { scenarioBlocks } from '../blocks/scenario.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import { describeLinkCost, explainLinks } from './link-cost.ts';

const ledger = { entries: [], unsteady: [], accepted: 10, at: [], waitedMs: 0 };
const timedPass = { ...countedScenario({ tries: [{ ok: 50 }], faults: [CRASH] }), configuration: { passes: 'both' }, ledger };

test('the screen explains the proxies of a timed pass in a plain note', () => {
  const screen = renderForTerminal(scenarioBlocks(timedPass, 'results'), { colour: false, width: 200 });
  expect(screen).toContain('· the timed pass ran with proxies');
});

test.for([
  ['a single pass', { configuration: {} }],
  ['a run without faults', { faults: [] }],
  ['a run in which only the survey has counted', { ledger: { ...ledger, pass: 'survey' } }],
])('%s needs no such note', ([, changes]) => {
  expect(explainLinks({ ...timedPass, ...changes })).toEqual([]);
});

test('the advice to read no calls says what a system with background work loses', () => {
  const linkUse = { used: true, cost: { meanMs: 4, cpuMs: 2, cores: 0.1, lowMs: 2, highMs: 2 } };
  expect(describeLinkCost({ linkUse, ledger })[0]).toMatch(/off, which also turns off the check of background work$/);
  expect(describeLinkCost({ linkUse })[0]).toMatch(/--read-calls off$/);
});
