// Lists all commands. A command's file is loaded on demand, so that the list prints quickly and node processes do not load the
// harness.

import type { CommandDefinition, OptionSpecs, Synopsis } from '../command.ts';

export interface Entry extends Synopsis {
  /** Heading under which the help lists the command. */
  readonly task?: string;
  /** Set if few users need the command. Only `--help all` describes it. */
  readonly isRare?: true;
  readonly load: () => Promise<CommandDefinition<OptionSpecs>>;
}

/** The commands, in the order of the help text. */
// prettier-ignore
export const COMMANDS: readonly Entry[] = [
  ...everyday('Load a service', [
    listed('http', 'URL', 'Load an HTTP service, without a scenario file', async () => (await import('./http.ts')).http),
    listed('grpc', 'HOST:PORT package.Service/Method', 'Load a gRPC service, without a scenario file', async () => (await import('./grpc.ts')).grpc),
    listed('run', 'SYSTEM...', 'Run a scenario or a k6 script, or load a compose project', async () => (await import('./run.ts')).run),
    listed('init', '[SYSTEM] [FILE]', 'Write a scenario: from an example, OpenAPI, a recording or a compose file', async () => (await import('./init.ts')).init),
  ]),
  ...everyday('Break it, and check its responses', [
    listed('resilience', 'SYSTEM', 'Fail each dependency of a service in each way, and name its weaknesses', async () => (await import('./resilience.ts')).resilience),
    listed('hunt', 'SYSTEM', "Search for faults that break a system, and reduce them to a small case", async () => (await import('./hunt.ts')).hunt),
    listed('check', 'HISTORY...', 'Check recorded histories', async () => (await import('./check.ts')).check),
  ]),
  ...everyday('Compare commits and settings', [
    listed('gate', '[SYSTEM] --base REF', 'Measure two commits side by side, and say whether anything got slower', async () => (await import('./gate.ts')).gate),
    listed('sweep', '[SYSTEM] --vary NAME=VALUE,...', 'Measure settings, versions or commits in turns, and say how they differ', async () => (await import('./sweep.ts')).sweep),
    listed('bisect', 'GOOD..BAD [SYSTEM]', 'Find the commit that made a benchmark or a service slower', async () => (await import('./bisect.ts')).bisect),
    listed('micro', '[PATTERN]', 'Run microbenchmarks', async () => (await import('./micro.ts')).micro),
    listed('compare', 'BASE HEAD [HEAD...]', 'Compare two recorded results', async () => (await import('./compare.ts')).compare),
    listed('history', '[FILE...]', 'Show how results moved over time, and where they seem to have changed', async () => (await import('./history.ts')).history),
  ]),
  ...everyday('Look at results, and at this machine', [
    listed('report', '[RESULT]', 'Print the summary of a recorded run, or make other reports of it', async () => (await import('./report.ts')).report),
    listed('stack', 'up [DIR] | write [DIR] | status | down', 'Run Prometheus, Grafana and Jaeger with dashboards for any system', async () => (await import('./stack.ts')).stack),
    listed('doctor', '', 'Say what this machine can do, and what would spoil a measurement on it', async () => (await import('./doctor.ts')).doctor),
  ]),
  ...rare('Send load from other machines', [
    listed('agent', '', "Send load for runs that another machine controls", async () => (await import('./agent.ts')).agent),
    listed('image', '[SCENARIO...]', 'Build a container image for agents, with the packages that scenarios import', async () => (await import('./image.ts')).image),
  ]),
  ...rare('The reference cluster', [
    listed('bench', '', 'Run the microbenchmarks, and load and break the reference cluster', async () => (await import('./bench.ts')).bench),
    listed('cluster', 'up | transfer [NODE] | add NODE | promote NODE | remove NODE', 'Run the reference cluster until Ctrl-C, or change its leader and members', async () => (await import('./cluster.ts')).cluster),
    listed('query', "'SQL' [PARAMETER...]", 'Run SQL on the reference cluster', async () => (await import('./query.ts')).query),
    listed('simulate', '', 'Run the reference cluster in virtual time, with faults, from many seeds', async () => (await import('./simulate.ts')).simulate),
    listed('maelstrom', '[-- PROGRAM...]', "Test programs that speak Maelstrom's protocol", async () => (await import('./maelstrom.ts')).maelstrom),
  ]),
  internal('node', '', 'Run one node of the reference cluster', async () => (await import('./node.ts')).node),
  internal('links', '', "Proxy the traffic of a system, and inject the faults that standard input asks for", async () => (await import('./links.ts')).links),
  internal('maelstrom-node', '', "Be one node of a Maelstrom test (workload lin-kv), with Windtunnel's Raft", async () => (await import('./maelstrom-node.ts')).maelstromNode),
];

function everyday(task: string, entries: readonly Entry[]): Entry[] {
  return entries.map((entry) => ({ ...entry, task }));
}

function rare(task: string, entries: readonly Entry[]): Entry[] {
  return entries.map((entry) => ({ ...entry, task, isRare: true }));
}

function listed(name: string, args: string, summary: string, load: Entry['load']): Entry {
  return { name, arguments: args, summary, load };
}

function internal(...entry: Parameters<typeof listed>): Entry {
  return { ...listed(...entry), internal: true };
}
