// The scenarios of the oracle test. Each has a common route and a rare one, in another kind of subject.

import { z } from 'zod';
import { defineFault, external, type FlowContext, k6Script, type Load, type Scenario } from '../../scenario/scenario.ts';

export const SHAPES = [
  'two-loads',
  'mix',
  'flow',
  'step',
  'stream',
  'catching-flow',
  'forgetful-flow',
  'websocket',
  'script',
] as const;
export type Shape = (typeof SHAPES)[number];

export interface Draw {
  readonly shape: Shape;
  readonly address: string;
  readonly hasFault: boolean;
  readonly thresholds: Readonly<Record<string, readonly string[]>>;
}

/** Tells the server at `address` to begin its misbehaviour. */
export const tellServer = defineFault({
  kind: 'tell-server',
  summary: 'the server is told that a fault has begun',
  provenBy: 'its response',
  options: { address: z.string() },
  async begin({ options }) {
    const { ok } = await fetch(`http://${options.address}/fault`);
    return { proof: () => [{ holds: ok, text: 'the server has responded' }] };
  },
});

/** The file drawn.js, which must be beside the scenario. Like a flow, it ends an iteration at a failed request. */
export const DRAWN_SCRIPT = `import http from 'k6/http'; import { check, fail } from 'k6'; import { scenario } from 'k6/execution';
export const options = JSON.parse(__ENV.OPTIONS);
function visit(name) {
  const response = http.get('http://api/' + name, { tags: { name } });
  if (response.status !== 200) fail(name);
  check(response, { [name]: (r) => r.json('isRight') === true });
}
export default function () {
  visit('common');
  if (scenario.iterationInTest % __ENV.RARE_EVERY === 0) visit('rare');
}`;

const ITERATIONS = 1_500;

export function drawnScenario({ shape, address, hasFault, thresholds }: Draw): Scenario<string, string> {
  // The rare route has less than 1 % of a counted load. A timed load makes it as often as the other.
  const rareEvery = hasFault ? 1 : 125;
  const load = (workload: Load['workload'], iterations = ITERATIONS): Load =>
    hasFault
      ? { executor: 'constant-arrival-rate', rate: 50, duration: '5s', preAllocatedVUs: 250, gracefulStop: '1m', workload }
      : { executor: 'shared-iterations', vus: 4, iterations, workload };
  const request = (route: string) => ({ kind: 'http', url: `/${route}` }) as const;
  const choices = { common: { ...request('common'), weight: rareEvery }, rare: request('rare') };
  const run = (context: FlowContext): Promise<void> => flow(shape, context, context.iteration % rareEvery === 0);
  const loads: Partial<Record<Shape, Scenario['loads']>> = {
    'two-loads': { main: load(request('common')), small: load(request('rare'), ITERATIONS / rareEvery) },
    mix: { main: load({ kind: 'mix', of: choices }) },
    script: k6Script('./drawn.js', {
      env: {
        OPTIONS: JSON.stringify({ scenarios: { main: { ...load(request('')), workload: undefined } } }),
        RARE_EVERY: String(rareEvery),
      },
    }),
    websocket: { main: load({ kind: 'websocket', url: '/', send: 'hello', until: () => true }) },
  };
  return {
    name: 'drawn',
    description: 'A scenario that the oracle test has drawn.',
    system: external({ services: { api: [address] } }),
    warmup: '0s',
    recovery: '100ms',
    operationTimeout: '10m',
    loads: loads[shape] ?? { main: load({ kind: 'function', run }) },
    faults: hasFault ? [{ kind: tellServer.kind, address, at: '1s', duration: '100ms' }] : [],
    thresholds,
  };
}

async function flow(shape: Shape, { http, check, step, state }: FlowContext, isRare: boolean): Promise<void> {
  const visit = async (name: string): Promise<void> => {
    const body =
      shape === 'stream'
        ? JSON.parse((await http.stream(`/${name}/events`, { name })).events[0]?.data ?? '')
        : (await http.get(`/${name}`, { name })).json();
    check(name, body.isRight === true);
  };
  await visit('common');
  if (!isRare) return;
  if (shape === 'catching-flow') await visit('rare').catch(() => (state.hasFailed = true));
  else if (shape === 'step') await step('rare step', () => visit('rare'));
  else if (shape === 'forgetful-flow') await new Promise<void>((resolve) => void visit('rare').finally(resolve));
  else await visit('rare');
}
