// Types for the parties on a bridged network (members and the load), and helpers that run commands in their namespaces.

import { assert } from '../../../runtime/assert.ts';
import { type Direction, directionKey } from '../../links/rule.ts';
import { isInside, tool } from '../namespaces/namespaces.ts';
import { runTool } from '../namespaces/run-tool.ts';

/** A member or the load, on a port of the bridge. */
export interface End {
  readonly id: string;
  /** The bridge's side of its veth pair. */
  readonly device: string;
  /** The member's or the load's side of the veth pair. */
  readonly ownDevice: string;
  /** IPv4 addresses. A container has one in each of its networks, and they may change when it restarts. */
  addresses: readonly string[];
  /** Path of its network namespace. Default: that of the bridge. */
  namespace?: string | undefined;
}

/** One direction of traffic on the bridge: the packets from `sender` to `receiver`. */
export interface Path extends Direction {
  readonly sender: End;
  readonly receiver: End;
  /** Path number, from 1. The names of the path's chain, counters and queue in the kernel contain it. */
  readonly number: number;
}

/** Returns a path for every ordered pair of members and the load, keyed by `directionKey`. */
export function pathsBetween(ends: readonly End[]): ReadonlyMap<string, Path> {
  const pairs = ends.flatMap((sender) =>
    ends.filter((end) => end !== sender).map((receiver) => ({ from: sender.id, to: receiver.id, sender, receiver })),
  );
  return new Map(pairs.map((pair, at) => [directionKey(pair), { ...pair, number: at + 1 }]));
}

export interface Command {
  readonly args: readonly [string, ...string[]];
  readonly input?: string;
  /** Path of the network namespace to run the command in. Default: that of the bridge. */
  readonly namespace?: string | undefined;
}

/** Resolves with the command's output. Rejects with LaunchError. */
export type RunCommand = (command: Command) => Promise<string>;

export function buildCommandLine({ args: [program, ...rest], namespace }: Command): readonly [string, ...string[]] {
  const args = [tool(program), ...rest] as const;
  return namespace === undefined ? args : [tool('nsenter'), `--net=${namespace}`, '--', ...args];
}

/** Runs commands for a bridge in the network namespace of this process. */
export const runHere: RunCommand = (command) => {
  assert(isInside('network'), "the machine's own network is never changed");
  // Pass the input through `cat`. Node provides stdin as a socket, which nft may refuse to read as /dev/stdin.
  const pipe = command.input === undefined ? [] : ['/bin/sh', '-c', 'cat | "$@"', 'sh'];
  return runTool([...pipe, ...buildCommandLine(command)], command.input);
};
