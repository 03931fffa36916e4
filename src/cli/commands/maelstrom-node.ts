// `windtunnel maelstrom-node`: runs Windtunnel's Raft as one node of a Maelstrom test.

import { createInterface } from 'node:readline';
import { packetOf } from '../../maelstrom/protocol.ts';
import { RaftNode, TICK_MS } from '../../maelstrom/raft-node.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { every, systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import type { CommandDefinition, OptionSpecs } from '../command.ts';

const OPTIONS = {} satisfies OptionSpecs;

export const maelstromNode: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  async run() {
    const node = new RaftNode(new Random(freshSeed()), (packet) => process.stdout.write(`${JSON.stringify(packet)}\n`));
    const cancel = every(systemClock, TICK_MS, () => node.tick());
    for await (const line of createInterface({ input: process.stdin })) {
      const packet = packetOf(line);
      if (packet === undefined)
        process.stderr.write(
          `this line of standard input is not a message: ${line}. Send one JSON object a line, with src, dest and body\n`,
        );
      else node.receive(packet);
    }
    cancel();
    return EXIT.passed;
  },
};
