// The relay process, at the far end of the VXLAN devices. It sends each frame back when its delay is over. It runs in its own
// network namespace, because the kernel does not send VXLAN to a local socket.

import { createSocket } from 'node:dgram';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import type { LinkRule } from '../../links/rule.ts';
import { closesConnection, completeChecksum } from './packet-frames.ts';

export interface RelayRule {
  /** The VXLAN identifier of the receiver's port. */
  readonly port: number;
  /** Address of the sender. */
  readonly sender: string;
  readonly rule: LinkRule;
}

interface Waiting {
  readonly frame: Buffer;
  readonly dueMs: number;
}

interface Lane {
  rule: LinkRule;
  readonly random: Random;
  /** The delayed frames, oldest first. No packet overtakes another. */
  readonly waiting: Waiting[];
}

/** The headers of VXLAN and Ethernet come before the packet. */
const PACKET_AT = 8 + 14;
const IPV4 = 0x08_00;

const [seed = '', kernel = '', udpPort = ''] = process.argv.slice(2);
const random = new Random(Number(seed));
const lanes = new Map<number, Lane>();
const socket = createSocket({
  type: 'udp4',
  // The kernel grants at most net.core.rmem_max.
  recvBufferSize: 2 ** 26,
  sendBufferSize: 2 ** 26,
});

function laneKey(port: number, sender: Buffer): number {
  return port * 2 ** 32 + sender.readUInt32BE();
}

function release({ waiting }: Lane): void {
  const nowMs = clock.now();
  const early = waiting.findIndex(({ dueMs }) => dueMs > nowMs);
  for (const { frame } of waiting.splice(0, early < 0 ? waiting.length : early)) sendBack(frame);
}

function releaseInTime(lane: Lane): void {
  const [next] = lane.waiting;
  if (next === undefined) return;
  clock.schedule(Math.max(0, next.dueMs - clock.now()), () => {
    release(lane);
    releaseInTime(lane);
  });
}

function sendBack(frame: Buffer): void {
  socket.send(frame, Number(udpPort), kernel);
}

socket.on('message', (frame) => {
  if (frame.length < PACKET_AT + 20 || frame.readUInt16BE(PACKET_AT - 2) !== IPV4) return;
  const packet = frame.subarray(PACKET_AT);
  completeChecksum(packet);
  const lane = lanes.get(laneKey(frame.readUIntBE(4, 3), packet.subarray(12)));
  if (lane === undefined) return sendBack(frame);
  const { delayMs = 0, jitterMs = 0, closeDelayMs } = lane.rule;
  const lateMs = delayMs + jitterMs * lane.random.float();
  if (closeDelayMs !== undefined && closesConnection(packet)) clock.schedule(lateMs + closeDelayMs, () => sendBack(frame));
  else if (lane.waiting.push({ frame, dueMs: clock.now() + lateMs }) === 1) releaseInTime(lane);
});

process.on('message', (rules: readonly RelayRule[]) => {
  for (const { port, sender, rule } of rules) {
    const key = laneKey(port, Buffer.from(sender.split('.').map(Number)));
    const lane = lanes.get(key) ?? { rule, random: random.fork(`${sender} ${port}`), waiting: [] };
    lanes.set(key, Object.assign(lane, { rule }));
  }
  process.send?.('applied');
});
process.on('disconnect', () => process.exit());
socket.bind(Number(udpPort), () => process.send?.('listening'));
