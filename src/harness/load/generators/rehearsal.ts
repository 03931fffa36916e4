// Gets a generator's own code compiled before a fast schedule begins. Cold code is several times slower, so such a
// load would begin with a backlog, and report the generator's delay as response time. The rehearsal sends its requests to a server
// in the generator's own thread. It uses no option of the scenario, so nothing reaches the system or a proxy.

import { createServer, type Socket } from 'node:net';
import type { SetAlarm } from '../../../runtime/alarms.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { listen } from '../../../runtime/listen.ts';
import { Random } from '../../../runtime/random.ts';
import { cryptoIds } from '../../../telemetry/trace-ids.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { OperationIds } from '../users/operation-ids.ts';
import { runLoads } from '../users/run-loads.ts';
import { connectDrivers } from './connect.ts';
import { EventBatchWriter } from './event-batch.ts';

/** Chosen to be several times the calls after which V8 compiles a function. More would cost CPU time before each fast load. */
const REQUESTS = 8_000;
/**
 * V8 compiles a call for the only function that it has seen there, and each load has its own closures. After a single load, the real
 * one would discard that code.
 */
const LOADS = 2;
const RATE = 40_000;
const USERS = 1_000;
/** Limit for a slow machine. */
const MAX_LOAD_MS = 1_000;
const RESPONSE = 'HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\nok';

export interface RehearsalOptions {
  readonly setAlarm: SetAlarm;
  /** The tracer of the load, if it has one. The rehearsal records no span. */
  readonly tracer: Tracer | undefined;
  /** The ports that lead to the system in this thread. See `SystemAddresses`. */
  readonly movedPorts?: Readonly<Record<string, string>> | undefined;
}

/** Runs short HTTP loads that nothing counts, and resolves with the number of their successful requests. */
export async function rehearse(options: RehearsalOptions): Promise<number> {
  let succeeded = 0;
  for (let load = 0; load < LOADS; load++) succeeded += await playLoad(options);
  return succeeded;
}

async function playLoad({ setAlarm, tracer, movedPorts = {} }: RehearsalOptions): Promise<number> {
  const sockets: Socket[] = [];
  // Each request is written in one piece, and waits for its response.
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket.on('data', () => socket.write(RESPONSE, 'latin1')).on('error', () => {}));
  });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const port = await listen(server).catch(() => undefined);
  // A machine without a loopback interface can still send load, with a cold start.
  if (port === undefined) return 0;
  // The server may by chance have got a port whose connections are led to the system.
  if (Object.hasOwn(movedPorts, port)) return 0;
  const scenario = createScenario(port);
  const random = new Random(1);
  const drivers = await connectDrivers({ scenario, endpoints: [], httpEndpoints: [], clock: systemClock, random, tracer });
  cleanup.defer(() => drivers.close());
  const late = new AbortController();
  cleanup.defer(systemClock.schedule(MAX_LOAD_MS, () => late.abort()));
  let succeeded = 0;
  await runLoads({
    scenario,
    setAlarm,
    random,
    recorder: new EventBatchWriter(),
    invoke: drivers.invoke,
    drivers: drivers.byLoad,
    ids: tracer && new OperationIds(cryptoIds.traceId(), 0),
    sink: ({ type }) => void (type === 'ok' && succeeded++),
    givingUp: late.signal,
  });
  return succeeded;
}

function createScenario(port: number): ValidScenario {
  const load = {
    executor: 'constant-arrival-rate',
    rate: RATE,
    duration: (1_000 * REQUESTS) / (LOADS * RATE),
    preAllocatedVUs: USERS,
    workload: { kind: 'http', url: `http://127.0.0.1:${port}/` },
  };
  const scenario = { name: 'rehearsal', description: 'Requests to the generator itself.', warmup: 0, loads: { load } };
  return validateScenario({ ...scenario, system: { kind: 'external' } }, 'the rehearsal');
}
