// Runs inside namespaces: makes a private network, and does what its parent asks over IPC.

import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { systemClock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { type AppliedRules, CLIENT, type DirectedRule, type Direction } from '../../../links/rule.ts';
import { tool } from '../../namespaces/namespaces.ts';
import { packetControl } from '../packet-control.ts';
import { PrivateNetwork } from '../private-network.ts';

const network = await PrivateNetwork.open(process.argv.slice(2));
const control = await packetControl({ members: network.members, load: network.load, clock: systemClock, seed: 1 });
const applied: AppliedRules[] = [];
const started: { child: ChildProcess; lines: string[]; ended: Promise<unknown> }[] = [];

const methods = {
  apply: async (rules: readonly DirectedRule[]) => applied.push(await control.apply(rules)) - 1,
  lift: async (handle: number) => applied[handle]?.lift(),
  reset: (directions: readonly Direction[]) => control.reset(directions),
  counters: () => control.counters(),
  probe: (direction: Direction, messages: number, timeoutMs: number) => control.probe(direction, messages, timeoutMs),
  /** Starts a program at a member, or where the load is. */
  async start(at: string, args: readonly string[]) {
    const enter = at === CLIENT ? [] : network.enter(at);
    const child = spawn(tool('setpriv'), ['--pdeathsig=KILL', ...enter, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
    const lines: string[] = [];
    createInterface(child.stdout).on('line', (line) => lines.push(line));
    return started.push({ child, lines, ended: new Promise((resolve) => child.on('close', resolve)) }) - 1;
  },
  write: async (handle: number, text: string) => void started[handle]?.child.stdin?.write(text),
  lines: async (handle: number) => started[handle]?.lines ?? [],
  ended: async (handle: number) => started[handle]?.ended,
  /** Lifts all rules, and ends the programs from this one on. */
  async clear(handle: number) {
    for (const rules of applied) await rules.lift();
    for (const { child } of started.slice(handle)) child.kill('SIGKILL');
    await Promise.all(started.slice(handle).map(({ ended }) => ended));
    for (const { lines } of started) lines.length = 0;
  },
};

export type Lab = typeof methods;

process.on('message', ({ id, name, args }: { id: number; name: keyof Lab; args: never[] }) => {
  (methods[name] as (...all: never[]) => Promise<unknown>)(...args).then(
    (value) => process.send?.({ id, value }),
    (error: unknown) => process.send?.({ id, error: errorMessage(error) }),
  );
});
process.on('disconnect', () => {
  for (const { child } of started) child.kill('SIGKILL');
  void control.close().then(() => network.close());
});
process.send?.('ready');
