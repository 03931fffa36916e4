// Hands Windtunnel the benchmarks in a tree of `describe` blocks (see offers.ts). vitest up to version 4 declares benchmarks in
// such a tree. Those versions run only the file's own beforeAll and afterAll; this module runs the other hooks too.

import { andThen, type Declared, offers, type Started } from './offers.ts';

type Hook = (...values: unknown[]) => unknown;
export type Hooks = Readonly<Record<'beforeAll' | 'afterAll' | 'beforeEach' | 'afterEach', Hook[]>>;

export interface Tree {
  hooksOf(suite: Declared): Hooks | undefined;
  /** Returns the function that starts a benchmark, or undefined if the task is not a benchmark. */
  starterOf(task: Declared): (() => Promise<Started>) | undefined;
  /** Runs a test, which may declare benchmarks. @param tasks the file, the blocks around the test, and the test */
  runTest?(task: Declared, tasks: readonly Declared[]): Promise<void>;
}

/** Names of the tasks, without the first one, which is the file. */
export function pathOf(tasks: readonly Declared[]): string[] {
  return tasks.slice(1).map(({ name }) => name);
}

/**
 * Hands each benchmark below `suite` over for measuring. The caller runs the file's beforeAll and afterAll; other hooks run only
 * as needed.
 */
export async function offerTree(tree: Tree, suite: Declared, outer: readonly Declared[] = [], open = new Map<Declared, Hook>()) {
  const around = [...outer, suite];
  const enter = async (task: Declared) => {
    for (const each of around.slice(1)) if (!open.has(each)) open.set(each, await runHooks(tree.hooksOf(each), 'All', each));
    const ends: Hook[] = [];
    for (const each of around) ends.unshift(await runHooks(tree.hooksOf(each), 'Each', task.context, each));
    return () => inTurn(ends);
  };
  const running = (suite.tasks ?? []).filter(({ mode }) => mode === 'run' || mode === 'queued');
  for (const task of running) {
    const tasks = [...around, task];
    const starter = tree.starterOf(task);
    if (task.tasks !== undefined) await offerTree(tree, task, around, open);
    else if (starter !== undefined) {
      const start = async (): Promise<Started> => {
        const leave = await enter(task);
        const { benchmark, stop } = await starter().catch((error: unknown) => leave().then(() => Promise.reject(error as Error)));
        return { benchmark, stop: () => andThen(stop(), leave) };
      };
      await offers.make({ path: pathOf(tasks), declaredIn: { identity: suite, path: pathOf(around) }, start });
    } else if (tree.runTest !== undefined) {
      const leave = await enter(task);
      await andThen(tree.runTest(task, tasks), leave);
    }
  }
  await open.get(suite)?.();
}

/** Runs the `before` hooks. Returns a function that runs the `after` hooks, and the clean-up functions that hooks returned. */
export async function runHooks(hooks: Hooks | undefined, of: 'All' | 'Each', ...values: unknown[]): Promise<() => Promise<void>> {
  const cleanUps: unknown[] = [];
  for (const hook of hooks?.[`before${of}`] ?? []) cleanUps.unshift(await hook(...values));
  const after = (hooks?.[`after${of}`] ?? []).toReversed().map((hook) => () => hook(...values));
  return () => inTurn([...after, ...cleanUps.filter((each): each is Hook => typeof each === 'function')]);
}

async function inTurn(hooks: readonly Hook[]): Promise<void> {
  for (const hook of hooks) await hook();
}
