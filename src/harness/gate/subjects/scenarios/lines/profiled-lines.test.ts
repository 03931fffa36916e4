// The lines of calls to other services, which only a profile can find.

import { afterAll, expect, onTestFinished, test } from 'vitest';
import { forgetSecrets, rememberSecrets } from '../../../../../runtime/secrets.ts';
import { between, callAt, HTTP_CALL, makeRequests, mapOf } from '../../../../observe/calls/testing/builders.ts';
import { makeFrame } from '../../../../survey/testing/profiled-request.ts';
import { GatedRepository } from '../../../testing/gated-repository.ts';
import { ScenarioExperiment } from '../scenario-experiment.ts';
import { makeShop, scriptSides } from '../testing/scripted-sides.ts';
import { addLines, toLineSource } from './add-lines.ts';

const repository = new GatedRepository();
afterAll(() => repository[Symbol.dispose]());

const cause = { kind: 'call', name: 'GET /rates', service: 'bank' };
const slower = { type: 'count', experiment: 'shop', verdict: 'slower', counted: { route: 'GET /a' }, causes: [cause] };
const LINE = { file: 'api/shop.py', line: 7, foundBy: 'profile' };
const UNCLEAR = expect.stringContaining('found none: the profiles of HEAD point to no single line');
const outside = { ...makeFrame('run'), isInRepository: false };

async function locate(subject, { stack = [makeFrame('list')], hasTree = true, ...script } = {}) {
  const serve = () =>
    makeRequests(1, {
      calls: [callAt(0, 50, HTTP_CALL)],
      profiles: mapOf({ api: { samples: [], waits: [{ ...between(0, 50), stack }] } }),
    });
  const context = scriptSides({ serve, ...script });
  if (hasTree) for (const side of ['base', 'head']) context.trees[side].folder = repository.folder;
  const experiment = new ScenarioExperiment(makeShop(), context);
  const routes = { addedRoutes: [{ findings: [cause] }] };
  const subjects = await addLines([subject, subject], toLineSource({ experiment, routes }, context), context);
  expect([routes.addedRoutes[0].findings, subjects.length, context.seen.running]).toStrictEqual([[cause], 2, 0]);
  return [subjects[1].causes?.[0].issuedAt, context.seen.starts.length, ...experiment.notes];
}

test.for([
  ['a line of the repository', {}, {}, [LINE, 1]],
  [
    'a caller',
    {},
    { stack: [makeFrame('handle', 3), makeFrame('list')] },
    [{ ...LINE, caller: expect.objectContaining({ line: 3 }) }, 1],
  ],
  ['a caller outside', {}, { stack: [outside, makeFrame('list')] }, [LINE, 1]],
  ['a line outside', {}, { stack: [outside] }, [undefined, 1, UNCLEAR]],
  ['another route', { counted: { route: 'GET /b' } }, {}, [undefined, 1, UNCLEAR]],
  ['another service', { causes: [{ ...cause, service: 'db' }] }, {}, [undefined, 1, UNCLEAR]],
  ['another call', { causes: [{ ...cause, kind: 'statement', name: 'PING' }] }, {}, [undefined, 1, UNCLEAR]],
  ['a time', { type: 'timed' }, {}, [undefined, 0]],
  ['an accepted row', { verdict: 'accepted' }, {}, [undefined, 0]],
  ['another scenario', { experiment: 'shop2' }, {}, [undefined, 0]],
  ['no cause', { causes: undefined }, {}, [undefined, 0]],
  ['a function', { causes: [{ kind: 'function' }] }, {}, [undefined, 0]],
  ['no tree', {}, { hasTree: false }, [undefined, 0]],
  ['no profilers', {}, { virtualMachine: {} }, [undefined, 0, expect.stringContaining('profiles are turned off')]],
  ['no profile', {}, { serve: () => makeRequests(1, {}) }, [undefined, 1, expect.stringContaining('no service of HEAD')]],
  ['an interrupt', {}, { signal: AbortSignal.abort() }, [undefined, 0]],
  ['a failed start', {}, { canStart: () => false }, [undefined, 1, 'An error ended the search for source lines: HEAD: no start']],
] as const)('the line, the starts and the notes with %s', async ([, more, options, expected]) =>
  expect(await locate({ ...slower, ...more }, options)).toEqual(expected),
);

test('a row gets its line although a secret is hidden in the name of its scenario', async () => {
  onTestFinished(forgetSecrets);
  rememberSecrets(['shop']);
  expect(await locate({ ...slower, experiment: '***' })).toEqual([{ ...LINE, file: 'api/***.py' }, 1]);
});
