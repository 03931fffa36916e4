// Lists all commands. A command's file is loaded on demand, so that the list prints quickly and node processes do not load the
// harness.

import type { CommandDefinition, OptionSpecs, Synopsis } from '../command.ts';

export interface Entry extends Synopsis {
  readonly load: () => Promise<CommandDefinition<OptionSpecs>>;
}

/** The commands, in the order of the help text. */
// prettier-ignore
export const COMMANDS: readonly Entry[] = [
  listed('bench', '', 'Run the microbenchmarks and the standard scenarios', async () => (await import('./bench.ts')).bench),
  listed('micro', '[PATTERN]', 'Run microbenchmarks only', async () => (await import('./micro.ts')).micro),
  listed('run', 'SCENARIO...', 'Run load scenarios', async () => (await import('./run.ts')).run),
  listed('hunt', 'SCENARIO', 'Search for faults that break a system, and shrink what is found', async () => (await import('./hunt.ts')).hunt),
  listed('resilience', 'SCENARIO', 'Fail each dependency of a service in each way, and name its weaknesses', async () => (await import('./resilience.ts')).resilience),
  listed('http', 'URL', 'Load an HTTP service, without a scenario file', async () => (await import('./http.ts')).http),
  listed('grpc', 'HOST:PORT package.Service/Method', 'Load a gRPC service, without a scenario file', async () => (await import('./grpc.ts')).grpc),
  listed('init', '[FILE]', 'Write a commented scenario to begin with', async () => (await import('./init.ts')).init),
  listed('cluster', 'up | transfer [NODE] | add NODE | promote NODE | remove NODE', 'Run the reference cluster until Ctrl-C, or change its leader and members', async () => (await import('./cluster.ts')).cluster),
  listed('query', "'SQL' [PARAMETER...]", 'Run SQL on the reference cluster', async () => (await import('./query.ts')).query),
  listed('check', 'HISTORY...', 'Check recorded histories', async () => (await import('./check.ts')).check),
  listed('agent', '', 'Issue load for runs that another machine controls', async () => (await import('./agent.ts')).agent),
  listed('simulate', '', 'Run the reference cluster in virtual time, with faults, from many seeds', async () => (await import('./simulate.ts')).simulate),
  listed('maelstrom', '[-- PROGRAM...]', "Test programs that speak Maelstrom's protocol", async () => (await import('./maelstrom.ts')).maelstrom),
  listed('report', '[RESULT]', 'Print the summary of a recorded run, or make other reports of it', async () => (await import('./report.ts')).report),
  listed('compare', 'BASE HEAD [HEAD...]', 'Compare two recorded results', async () => (await import('./compare.ts')).compare),
  listed('gate', '--base REF', 'Measure two commits side by side, and say whether anything got slower', async () => (await import('./gate.ts')).gate),
  listed('history', '[FILE...]', 'Show how results moved over time, and where they seem to have changed', async () => (await import('./history.ts')).history),
  listed('stack', 'up [DIR] | write [DIR] | status | down', 'Run Prometheus, Grafana and Jaeger with dashboards for any system', async () => (await import('./stack.ts')).stack),
  listed('image', '[SCENARIO...]', 'Build a container image with the packages that scenarios import, and print its name', async () => (await import('./image.ts')).image),
  listed('doctor', '', 'Say what this machine can do, and what would spoil a measurement on it', async () => (await import('./doctor.ts')).doctor),
  internal('node', '', 'Run one node of the reference cluster', async () => (await import('./node.ts')).node),
  internal('links', '', 'Carry the traffic of a system, and disturb it as told on standard input', async () => (await import('./links.ts')).links),
  internal('maelstrom-node', '', "Be one node of a Maelstrom test (workload lin-kv), with Windtunnel's Raft", async () => (await import('./maelstrom-node.ts')).maelstromNode),
];

function listed(name: string, args: string, summary: string, load: Entry['load']): Entry {
  return { name, arguments: args, summary, load };
}

function internal(...entry: Parameters<typeof listed>): Entry {
  return { ...listed(...entry), internal: true };
}
