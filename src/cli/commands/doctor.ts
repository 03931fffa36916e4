// `windtunnel doctor`: shows what this machine can do and what would spoil a measurement.

import { availableParallelism, cpus, freemem, loadavg, tmpdir } from 'node:os';
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { medianOf } from '../../runtime/median.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { abandonedFolders, makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { freePorts } from '../../harness/systems/members/free-ports.ts';
import { valgrindVersion } from '../../harness/benchmarks/micro/instructions/count.ts';
import { tryMechanisms } from '../../harness/systems/namespaces/mechanisms.ts';
import { withPackage } from '../../runtime/optional-package.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { plural } from '../../runtime/numbers.ts';
import { captureEnvironment } from '../../harness/result/environment.ts';
import { type CommandDefinition, flag, type OptionSpecs } from '../command.ts';

interface Finding {
  readonly what: string;
  readonly value: string;
  /** Explains why this value spoils a measurement. */
  readonly warning?: string;
}

const OPTIONS = {
  json: { description: 'print JSON' },
  clean: {
    description:
      'remove what killed runs and failed builds have left in the temporary folder and the Docker engine, and images of earlier states of this checkout',
  },
} satisfies OptionSpecs;

export const doctor: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  async run(invocation) {
    if (flag(invocation, 'clean')) return clean();
    const findings = await examine();
    if (flag(invocation, 'json')) {
      process.stdout.write(`${JSON.stringify(findings, null, 2)}\n`);
      return EXIT.passed;
    }
    const width = Math.max(...findings.map((finding) => finding.what.length));
    for (const { what, value, warning } of findings)
      process.stdout.write(`${warning ? '!' : ' '} ${what.padEnd(width)}  ${value}${warning ? `: ${warning}` : ''}\n`);
    return EXIT.passed;
  },
};

/**
 * Lists leftovers and old images in the Docker engine.
 * @throws LaunchError if there is no engine; MissingPackageError if Testcontainers is not installed
 */
async function findInEngine() {
  const { dockerEngine, leftovers, oldImages } = await withPackage(
    'testcontainers',
    'containers need',
    () => import('../../harness/systems/docker/docker-engine.ts'),
  );
  const { plainImageName } = await import('../../harness/systems/packaging/build-image.ts');
  const engine = await dockerEngine();
  return {
    version: engine.info.containerRuntime.serverVersion,
    leftovers: await leftovers(engine),
    images: await oldImages(engine, plainImageName()),
  };
}

async function clean(): Promise<number> {
  const folders = abandonedFolders().map((name) => ({
    kind: 'folder',
    name,
    remove: () => rm(name, { recursive: true, force: true }),
  }));
  const { leftovers, images } = await findInEngine().catch((error: unknown) => {
    process.stderr.write(
      `could not list containers: ${errorMessage(error)}. Make sure that 'docker ps' works, and run this command again\n`,
    );
    return { leftovers: [], images: [] };
  });
  const all = [...folders, ...leftovers, ...images];
  let failed = 0;
  for (const leftover of all) {
    const what = `${leftover.kind} ${leftover.name}`;
    try {
      await leftover.remove();
      process.stdout.write(`removed the ${what}\n`);
    } catch (error) {
      failed++;
      process.stderr.write(`the ${what} could not be removed: ${errorMessage(error)}. Remove it yourself\n`);
    }
  }
  if (all.length === 0) process.stdout.write('nothing was left behind\n');
  return failed === 0 ? EXIT.passed : EXIT.error;
}

async function examineEngine(): Promise<Finding> {
  const what = 'Docker engine';
  try {
    const { version, leftovers } = await findInEngine();
    const value = String(version);
    if (leftovers.length === 0) return { what, value };
    const kinds = Object.entries(Object.groupBy(leftovers, ({ kind }) => kind));
    const counts = kinds.map(([kind, some]) => plural(some.length, kind)).join(', ');
    return {
      what,
      value,
      warning: `killed runs and failed builds have left ${counts}; npx --no-install windtunnel doctor --clean removes them`,
    };
  } catch (error) {
    return { what, value: `none, so no --target docker (${errorMessage(error)})` };
  }
}

/** Tests whether the kernel supports private networks and simulated disks. Both depend on Linux namespaces. */
async function examineMechanisms(): Promise<Finding[]> {
  const { MECHANISMS } = await import('../../harness/scenario/namespace-needs.ts');
  return (await tryMechanisms(MECHANISMS)).map(({ mechanism: { name, remedy }, problem }) =>
    problem === undefined
      ? { what: name, value: 'works' }
      : { what: name, value: `missing (${problem})`, warning: `scenarios that need it are refused; ${remedy}` },
  );
}

function examineTemporaryFolder(): Finding {
  const finding = { what: 'temporary folder', value: tmpdir() };
  const { length } = abandonedFolders();
  if (length === 0) return finding;
  const folders = length === 1 ? 'a folder' : `${length} folders`;
  return {
    ...finding,
    warning: `killed runs have left ${folders} there; npx --no-install windtunnel doctor --clean removes what they left`,
  };
}

async function examine(): Promise<Finding[]> {
  const { cpuModel, kernel, nodeVersion, governor, containerised, git } = await captureEnvironment(systemClock);
  const cores = availableParallelism();
  const load = loadavg()[0] ?? 0;
  const noise = spinNoise();
  const fsync = medianFsyncMs();
  const [port] = await freePorts(1, new Random(freshSeed()));
  return [
    {
      what: 'processor',
      value: `${cpuModel}, ${cores} of ${cpus().length} cores`,
      ...(cores < 2 && {
        warning: 'the load generator and your system need at least 2 cores together; measure on a machine with more cores',
      }),
    },
    { what: 'kernel', value: kernel },
    { what: 'Node', value: nodeVersion },
    {
      what: 'frequency governor',
      value: governor ?? 'not visible',
      ...(governor !== undefined &&
        governor !== 'performance' && {
          warning: "the CPU's clock rate changes with the load; choose the governor 'performance' to keep it steady",
        }),
    },
    { what: 'container', value: containerised ? 'yes' : 'no' },
    {
      what: 'memory free',
      value: `${Math.round(freemem() / 2 ** 20)} MiB`,
      ...(freemem() < 2 ** 30 && {
        warning: 'the reference cluster needs 1 GiB of free memory; close other programs before you run it',
      }),
    },
    {
      what: 'load average',
      value: load.toFixed(2),
      ...(load > cores / 2 && { warning: 'something else is using this machine; stop it before you measure' }),
    },
    {
      what: 'noise',
      value: `the same test computation took up to ${noise.toFixed(2)} times as long as usual (p99 / median)`,
      ...(noise > 1.5 && {
        warning: 'other programs share the CPU; expect wide confidence intervals, or stop those programs before you measure',
      }),
    },
    {
      what: 'fdatasync',
      value: `${formatDuration(fsync)} median`,
      ...(fsync > 10 && {
        warning: 'every durable write waits this long for the disk; use a faster disk to measure a system that writes much',
      }),
    },
    { what: 'valgrind', value: (await valgrindVersion()) ?? 'none, so no --instructions' },
    examineTemporaryFolder(),
    await examineEngine(),
    ...(await examineMechanisms()),
    { what: 'loopback', value: port === undefined ? 'no free port' : 'ports are free' },
    {
      what: 'checkout',
      value: git
        ? `${git.commit.slice(0, 7)}${git.dirty ? ', with uncommitted changes' : ''}`
        : 'none, so results are saved without a commit id',
    },
  ];
}

/** Measures timing noise: runs a busy loop of about 50 us 2,000 times, and returns the p99 of its duration over the median. */
function spinNoise(): number {
  const durations = Array.from({ length: 2_000 }, () => {
    const start = systemClock.now();
    let x = 0;
    for (let i = 0; i < 30_000; i++) x = (x * 31 + i) | 0;
    return systemClock.now() - start + (x === 0.5 ? 1 : 0);
  })
    .slice(200)
    .sort((a, b) => a - b);
  return (durations[Math.floor(durations.length * 0.99)] as number) / medianOf(durations);
}

function medianFsyncMs(): number {
  const folder = makeTemporaryFolder('doctor');
  const file = openSync(join(folder, 'probe'), 'w');
  try {
    const block = Buffer.alloc(512, 1);
    const durations = Array.from({ length: 51 }, () => {
      const start = systemClock.now();
      writeSync(file, block);
      fdatasyncSync(file);
      return systemClock.now() - start;
    });
    return medianOf(durations);
  } finally {
    closeSync(file);
    rmSync(folder, { recursive: true, force: true });
  }
}
