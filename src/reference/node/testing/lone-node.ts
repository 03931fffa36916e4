import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { type NodeOptions, type RunningNode, startNode } from '../node.ts';

/** Starts a real node that is a cluster by itself, on free ports of loopback. */
export function startLoneNode(options: Pick<NodeOptions, 'dataFolder'> & Partial<NodeOptions>): Promise<RunningNode> {
  return startNode({
    id: 'n1',
    clusterId: 'alone',
    listen: '127.0.0.1:0',
    http: '127.0.0.1:0',
    peers: new Map(),
    clock: systemClock,
    random: new Random(1),
    onEvent() {},
    onFatal(error) {
      throw error;
    },
    ...options,
  });
}
