// Faults on packets, as ping and real TCP and UDP traffic see them.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { faultKind } from '../../faults/kinds/registry.ts';
import { bothWays } from '../../faults/network/traffic.ts';
import { CLIENT, type DirectedRule } from '../../links/rule.ts';
import { NAMESPACES, tryInside, tryMechanisms } from '../namespaces/mechanisms.ts';
import { inNamespaces } from '../namespaces/namespaces.ts';
import { addressAt, directAddressAt, LOAD_ADDRESS } from './addresses.ts';
import { PACKET_MECHANISMS } from './packet-mechanisms.ts';
import type { Lab } from './testing/lab-program.ts';

const PING = { ...NAMESPACES, name: 'ping', probe: () => tryInside(['network'], 'ping -c1 127.0.0.1') };
const missing = (await tryMechanisms([...PACKET_MECHANISMS, PING])).filter(({ problem }) => problem !== undefined);
for (const { mechanism, problem } of missing)
  process.stderr.write(`\n!!! SKIPPED: faults on packets need ${mechanism.name}: ${problem}\n\n`);

const ADDRESS: Record<string, string> = { a: addressAt(0), b: addressAt(1), c: addressAt(2), [CLIENT]: LOAD_ADDRESS };
const ENDS = Object.keys(ADDRESS);
const program = (name: string) => [process.execPath, fileURLToPath(new URL(`./testing/${name}-program.ts`, import.meta.url))];
const until = <T>(check: () => Promise<T>) => vi.waitFor(check, { timeout: 20_000, interval: 20 });

describe.skipIf(missing.length > 0)('faults on packets', { timeout: 60_000 }, () => {
  let lab: Lab;
  let close: () => Promise<unknown>;

  beforeAll(async () => {
    const [command, ...rest] = inNamespaces(['network'], [...program('lab'), 'a', 'b', 'c']);
    const child = spawn(command, rest, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    close = () => (child.disconnect(), once(child, 'exit'));
    await once(child, 'message');
    const waiting: PromiseWithResolvers<unknown>[] = [];
    child.on('message', ({ id, value, error }: { id: number; value?: unknown; error?: string }) =>
      error ? waiting[id]?.reject(new Error(error)) : waiting[id]?.resolve(value),
    );
    const call = (name: string, args: unknown[]) => {
      child.send({ id: waiting.push(Promise.withResolvers()) - 1, name, args });
      return waiting.at(-1)?.promise;
    };
    lab = new Proxy({} as Lab, {
      get:
        (_, name: string) =>
        (...args: unknown[]) =>
          call(name, args),
    });
    for (const end of ENDS) await lab.start(end, [...program('traffic'), 'serve']);
    for (const end of ENDS) await until(async () => expect(await served(end)).toEqual(['ready']));
    await lab.clear(ENDS.length);
  }, 60_000);
  afterEach(() => lab.clear(ENDS.length));
  afterAll(() => close());

  const printed = async (handle: number) => (await lab.lines(handle)).map((line) => JSON.parse(line));
  const served = (end: string) => printed(ENDS.indexOf(end));
  const traffic = (from: string, mode: string, to: string, amount = 0) =>
    lab.start(from, [...program('traffic'), mode, ADDRESS[to] ?? to, String(amount)]);
  const sendUdp = async (from: string, to: string, amount: number) => lab.ended(await traffic(from, 'udp', to, amount));

  async function bulk(from: string, to: string, bytes: number) {
    const handle = await traffic(from, 'bulk', to, bytes);
    await lab.ended(handle);
    return (await printed(handle))[0];
  }

  async function talk(from: string, to: string) {
    const handle = await traffic(from, 'talk', to);
    await until(async () => expect(await printed(handle)).toEqual(['connected']));
    return handle;
  }

  /** Resolves with the round trips in ms. */
  async function ping(from: string, to: string, count = 3) {
    const handle = await lab.start(from, ['ping', '-n', '-c', String(count), '-i', '0.1', '-W', '0.5', ADDRESS[to] ?? to]);
    await lab.ended(handle);
    return (await lab.lines(handle)).flatMap((line) => /time=([\d.]+)/.exec(line)?.slice(1).map(Number) ?? []);
  }

  /** Begins a real fault. Returns a function that ends it, and resolves with its proof. */
  async function begin(kind: string, [one, other]: [string, string], options: object = {}) {
    const network = {
      apply: async (rules: readonly DirectedRule[]) => lab.apply(rules).then((handle) => ({ lift: () => lab.lift(handle) })),
      reset: lab.reset,
      counters: lab.counters,
      probe: lab.probe,
    };
    const everybody = ['a', 'b', 'c'].map((id) => ({ id, service: 'abc', hasRoles: false }));
    const begun = await faultKind(kind).begin({
      system: { network },
      everybody,
      directions: bothWays([one], [other]),
      sides: [one, other],
      leaders: { replacement: () => [] },
      options: { between: [one, other].map((end) => (end === CLIENT ? 'load' : end)), ...options },
    } as never);
    return async () => {
      await begun.end?.();
      const proof = await begun.proof();
      return { proven: proof.every(({ holds }) => holds), text: proof.map(({ text }) => text).join('; ') };
    };
  }

  test('a partition stops one pair, and its proof counts every packet', async () => {
    await ping('a', 'b', 1);
    const end = await begin('partition', ['a', 'b'], { mode: 'hold' });
    await sendUdp('a', 'b', 25);
    expect(await ping('a', 'b')).toEqual([]);
    expect([await ping('a', 'c', 1), await ping('c', 'b', 1), await ping(CLIENT, 'a', 1)].flat()).toHaveLength(3);
    expect(await end()).toEqual({
      proven: true,
      text: expect.stringContaining('the kernel dropped 28 packets from a to b, and passed none'),
    });
    expect(await served('b')).toEqual([]);
    expect(await ping('a', 'b', 1)).toHaveLength(1);
  });

  test('a one-way block lets datagrams pass the other way, and stops broadcasts and multicasts', async () => {
    await lab.apply([{ from: 'a', to: 'b', rule: { block: 'hold' } }]);
    await sendUdp('a', '10.77.0.255', 2);
    await sendUdp('a', '224.0.0.1', 1);
    await sendUdp('b', 'a', 5);
    await until(async () => expect(await served('c')).toEqual([0, 1, 0]));
    await until(async () => expect((await served('a')).slice(-5)).toEqual([0, 1, 2, 3, 4]));
    expect(await served('b')).toEqual([]);
  });

  test('the harness reaches a member that is cut off from the load, and is not counted', async () => {
    await ping(CLIENT, 'a', 1);
    const end = await begin('partition', [CLIENT, 'a'], { mode: 'cut' });
    expect(await ping(CLIENT, directAddressAt(0), 1)).toHaveLength(1);
    expect(await bulk(CLIENT, directAddressAt(0), 1_000)).toMatchObject({ isWhole: true });
    expect(await end()).toEqual({ proven: false, text: expect.stringContaining('no traffic was attempted') });
  });

  test.each([
    ['loss', { probability: 0.5 }, 'no packet was lost'],
    ['latency', { delay: 50, jitter: 0 }, 'no traffic of the system was delayed'],
    ['bandwidth', { bytesPerSecond: 1_000 }, 'nothing had to wait'],
    ['reset', {}, 'no connection was reset'],
  ])('%s without traffic is not proven', async (kind, options, text) => {
    const end = await begin(kind, ['c', CLIENT], options);
    expect(await end()).toEqual({ proven: false, text: expect.stringContaining(text) });
  });

  test('a held connection stays, and afterwards everything arrives', async () => {
    const connection = await talk(CLIENT, 'a');
    const end = await begin('hold', [CLIENT, 'a']);
    await lab.write(connection, '1\n2\n');
    expect(await ping(CLIENT, 'a', 1)).toEqual([]);
    expect(await printed(connection)).toEqual(['connected']);
    expect(await end()).toMatchObject({ proven: true });
    await until(async () => expect(await printed(connection)).toEqual(['connected', 1, 2]));
  });

  test('a cut breaks idle connections at both ends, and refuses new ones', async () => {
    const [broken, spared] = [await talk('b', 'a'), await talk('c', 'a')];
    const end = await begin('partition', ['a', 'b'], { mode: 'cut' });
    await until(async () =>
      expect([await printed(broken), await served('a')]).toEqual([
        ['connected', { code: 'ECONNABORTED' }],
        [{ code: 'ECONNABORTED' }],
      ]),
    );
    const refused = await traffic('a', 'talk', 'b');
    await until(async () => expect(await printed(refused)).toEqual([{ code: 'ECONNREFUSED' }]));
    expect(await end()).toEqual({ proven: true, text: expect.stringContaining('and passed none; 1 connection broke') });
    expect(await printed(spared)).toEqual(['connected']);
    await talk('a', 'b');
  });

  test('a one-way cut refuses connections from the other side too', async () => {
    await lab.apply([{ from: 'a', to: 'b', rule: { block: 'cut' } }]);
    const refused = await traffic('b', 'talk', 'a');
    await until(async () => expect(await printed(refused)).toEqual([{ code: 'ECONNREFUSED' }]));
  });

  test('a reset reaches the load as a reset, and spares the harness', async () => {
    const [first, direct] = [await talk(CLIENT, 'a'), await talk(CLIENT, directAddressAt(0))];
    const end = await begin('reset', ['a', CLIENT], { every: 1_500 });
    await until(async () => expect(await printed(first)).toEqual(['connected', { code: 'ECONNRESET' }]));
    const second = await traffic(CLIENT, 'talk', 'a');
    await until(async () => expect((await printed(second)).at(-1)).toHaveProperty('code'));
    expect(await end()).toEqual({ proven: true, text: '1 connection had been open; 2 connections reset, 1 made anew' });
    expect(await printed(direct)).toEqual(['connected']);
  });

  test('with a slow close, the side that accepted notices later', async () => {
    const connection = await talk('b', 'a');
    const startMs = systemClock.now();
    const end = await begin('slow-close', ['a', 'b'], { delay: 2_000 });
    await until(async () => expect(await printed(connection)).toEqual(['connected', { code: 'ECONNABORTED' }]));
    await until(async () => expect(await served('a')).toEqual([{ code: 'ECONNRESET' }]));
    expect(systemClock.now() - startMs).toBeGreaterThan(2_000);
    expect(await end()).toMatchObject({ proven: true });
  });

  test('loss takes its share of the datagrams, and the proof has their exact number', async () => {
    await ping('a', 'b', 1);
    const end = await begin('loss', ['a', 'b'], { probability: 0.2 });
    await sendUdp('a', 'b', 4_000);
    const { proven, text } = await end();
    const lost = Number(/dropped ([\d,]+) of 4,000 packets/.exec(text)?.[1]?.replace(',', ''));
    // Six standard deviations.
    expect([proven, Math.abs(lost - 800) < 152]).toEqual([true, true]);
    await until(async () => expect(await served('b')).toHaveLength(4_000 - lost));
  });

  test('TCP survives loss, which meets its packets one by one', async () => {
    const passed = async () => (await lab.counters()).find(({ from, to }) => from === CLIENT && to === 'b')?.packets?.passed ?? 0;
    const before = await passed();
    await lab.apply([{ from: CLIENT, to: 'b', rule: { lossProbability: 0.02 } }]);
    expect(await bulk(CLIENT, 'b', 1_500_000)).toMatchObject({ isWhole: true });
    expect((await passed()) - before).toBeGreaterThan(1_000);
  });

  test('latency delays one pair by what was asked, and keeps data whole and in order', async () => {
    await ping(CLIENT, 'a', 1);
    const end = await begin('latency', [CLIENT, 'a'], { delay: 100, jitter: 10 });
    // A process delays the packets. The pings take four seconds, to outlast a stall of it.
    const fastest = Math.min(...(await ping(CLIENT, 'a', 40)));
    expect([fastest >= 200, fastest < 400]).toEqual([true, true]);
    expect(Math.min(...(await ping('b', 'a')), 100)).toBeLessThan(100);
    expect(Math.min(...(await ping(CLIENT, directAddressAt(0))), 100)).toBeLessThan(100);
    await sendUdp(CLIENT, 'a', -50);
    await until(async () => expect(await served('a')).toEqual(Array.from({ length: 50 }, (_, at) => at)));
    expect(await bulk('a', CLIENT, 100_001)).toMatchObject({ isWhole: true });
    expect(await end()).toMatchObject({ proven: true });
    expect(Math.min(...(await ping(CLIENT, 'a')))).toBeLessThan(100);
  });

  test('bandwidth limits each direction of one pair, until it is lifted', async () => {
    await ping('a', CLIENT, 1);
    const end = await begin('bandwidth', ['a', CLIENT], { bytesPerSecond: 200_000 });
    const [there, back] = await Promise.all([bulk('a', CLIENT, 300_000), bulk(CLIENT, 'a', 300_000)]);
    // The limit would make these take longer than the test may.
    expect(await bulk('b', 'a', 20_000_000)).toMatchObject({ isWhole: true });
    expect(await end()).toMatchObject({ proven: true });
    for (const { isWhole, ms } of [there, back]) expect([isWhole, ms >= 1_480]).toEqual([true, true]);
    expect(await bulk('a', CLIENT, 20_000_000)).toMatchObject({ isWhole: true });
  });

  test('what waits under a tiny limit arrives when it is lifted', async () => {
    const limit = await lab.apply([{ from: 'c', to: 'b', rule: { bytesPerSecond: 10 } }]);
    await sendUdp('c', 'b', -10);
    expect((await served('b')).length).toBeLessThan(10);
    await lab.lift(limit);
    await until(async () => expect(await served('b')).toHaveLength(10));
  });

  test('open connections are counted as they come and go', async () => {
    const open = async () => (await lab.counters()).find(({ from, to }) => from === 'b' && to === 'c')?.connectionsOpen;
    expect(await open()).toBe(0);
    await talk('c', 'b');
    expect([await open(), await open()]).toEqual([1, 1]);
    expect(await lab.reset(bothWays(['b'], ['c']))).toBe(1);
    expect(await open()).toBe(0);
  });

  test('rules that overlap add up, and each is lifted alone', async () => {
    const rule = (each: object) => lab.apply([{ from: 'a', to: 'c', rule: each }]);
    const [first = 0, , , block = 0, sameBlock = 0] = await Promise.all(
      [{ delayMs: 600 }, { delayMs: 300 }, { bytesPerSecond: 100_000 }, { block: 'hold' }, { block: 'cut' }].map(rule),
    );
    await lab.lift(sameBlock);
    expect(await lab.probe({ from: 'a', to: 'c' }, 1, 1_500)).toEqual([]);
    await lab.lift(block);
    const probe = async () => Math.min(...(await lab.probe({ from: 'a', to: 'c' }, 3, 20_000)));
    expect(Math.floor((await probe()) / 300)).toBe(3);
    await lab.lift(first);
    expect(Math.floor((await probe()) / 300)).toBe(1);
    expect((await bulk('a', 'c', 300_000)).ms).toBeGreaterThan(3_000);
  });

  test('an unknown end is refused, and no rule is left', async () => {
    const rules = ['b', 'nobody'].map((to) => ({ from: 'a', to, rule: { block: 'hold' as const } }));
    await expect(lab.apply(rules)).rejects.toThrow('the network has no direction a->nobody; it connects only a, b, c, client');
    expect(await ping('a', 'b', 1)).toHaveLength(1);
  });
});
