// An agent process for tests, with any version, or a clock that drifts. Prints its port.

import { systemClock } from '../../../../../runtime/clock.ts';
import { AgentServer } from '../agent-server.ts';

const [version = '', token = '', driftPerSecondMs = '0'] = process.argv.slice(2);

const { hrtime } = process;
const [startSeconds] = hrtime();
// Agents read this clock when clocks are compared.
process.hrtime = Object.assign((since?: [number, number]): [number, number] => {
  const [seconds, nanoseconds] = hrtime(since);
  const elapsed = seconds - startSeconds + nanoseconds / 1e9;
  const driftedNs = nanoseconds + elapsed * Number(driftPerSecondMs) * 1e6;
  return [seconds + Math.floor(driftedNs / 1e9), driftedNs % 1e9];
}, hrtime);

const server = await AgentServer.start({ listen: '127.0.0.1:0', token, version, clock: systemClock, onRun: () => {} });
process.stdout.write(`${server.port}\n`);
