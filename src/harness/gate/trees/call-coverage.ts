// Counts the calls of functions with V8's precise coverage. That slows them down, so nothing may be timed in the process.

import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { isAbsolute } from 'node:path';
import { isUserFile } from '../../../runtime/user-modules.ts';
import { toPath } from '../../observe/profiles/runtimes/node/locate.ts';
import { findNearbyFunctions, type LoadedScript, type TextRange } from './nearby-functions.ts';

/** Offsets are those of the JavaScript that runs, which Vite or another tool may have transformed. */
export interface CalledFunction extends TextRange {
  readonly calls: number;
  /** The parts of the function that none of these calls ran. */
  readonly skipped?: readonly TextRange[];
}

/** Functions by the paths of their modules. A module that was only loaded has an empty list. */
export type CalledFunctions = Readonly<Record<string, readonly CalledFunction[]>>;

export interface TakenCalls {
  readonly called: CalledFunctions;
  /** Returns the functions that did not run, but that a rare branch of the called ones may lead to. Their calls are 0. */
  findNearby(): CalledFunctions;
}

export class CallCoverage {
  readonly #session = new Session();
  readonly #wanted: ReadonlySet<string>;
  /** The user's modules, by the ids of their scripts. */
  readonly #scripts = new Map<string, LoadedScript>();

  /** @param paths real paths of the modules to report */
  constructor(paths: readonly string[]) {
    this.#wanted = new Set(paths);
  }

  /** Call it before the modules are loaded. */
  async start(): Promise<void> {
    this.#session.connect();
    await this.#session.post('Debugger.enable');
    await this.#session.post('Debugger.setSkipAllPauses', { skip: true });
    await this.#session.post('Profiler.enable');
    await this.#startCounting();
  }

  /** Takes the calls since the last use. */
  async take(): Promise<TakenCalls> {
    const called: Record<string, CalledFunction[]> = {};
    const covered = new Map<LoadedScript, Profiler.FunctionCoverage[]>();
    const { result } = await this.#session.post('Profiler.takePreciseCoverage');
    // V8 leaves out a function without branches if only its optimised code has run since the last use. A benchmark would then
    // seem not to call what an earlier one has made hot. Starting again discards all optimised code.
    await this.#startCounting();
    for (const { scriptId, url, functions } of result) {
      const path = toPath(url);
      if (!isAbsolute(path) || !(this.#wanted.has(path) || isUserFile(path))) continue;
      const script = await this.#findScript(scriptId, path);
      const own = functions.filter((each) => !isModuleCode(each, script.text));
      for (const {
        functionName,
        ranges: [whole],
      } of own)
        if (whole !== undefined) script.functions.set(whole.startOffset, { name: functionName, ...toRange(whole) });
      covered.set(script, own);
      if (this.#wanted.has(path)) (called[path] ??= []).push(...own.flatMap(describeCalls));
    }
    const findNearby = (): CalledFunctions => {
      const nearby: Record<string, CalledFunction[]> = {};
      for (const { path, start, end } of findNearbyFunctions([...this.#scripts.values()], covered))
        if (this.#wanted.has(path)) (nearby[path] ??= []).push({ start, end, calls: 0 });
      return nearby;
    };
    return { called, findNearby };
  }

  /** Returns the JavaScript of the wanted modules. A module that ran in two forms is left out, because its offsets are ambiguous. */
  listScripts(): Record<string, string> {
    const byPath = Map.groupBy(this.#scripts.values(), ({ path }) => path);
    const scripts: Record<string, string> = {};
    for (const [path, [first, ...others]] of byPath)
      if (first !== undefined && this.#wanted.has(path) && others.every(({ text }) => text === first.text))
        scripts[path] = first.text;
    return scripts;
  }

  async #startCounting(): Promise<void> {
    await this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  async #findScript(scriptId: string, path: string): Promise<LoadedScript> {
    const seen = this.#scripts.get(scriptId);
    if (seen !== undefined) return seen;
    const { scriptSource: text } = await this.#session.post('Debugger.getScriptSource', { scriptId });
    const script: LoadedScript = { path, text, functions: new Map() };
    this.#scripts.set(scriptId, script);
    return script;
  }
}

/** Matches the text before the function in which vitest wraps a module. */
const BEFORE_WRAPPER = /^'use strict';$/;

/** Whether this is a module's top level, or a function that V8 makes for the fields of a class or a missing constructor. */
function isModuleCode({ functionName, ranges: [whole] }: Profiler.FunctionCoverage, text: string): boolean {
  if (whole === undefined || functionName.startsWith('<') || whole.startOffset === whole.endOffset) return true;
  return functionName === '' && (whole.startOffset === 0 || BEFORE_WRAPPER.test(text.slice(0, whole.startOffset)));
}

function describeCalls({ ranges }: Profiler.FunctionCoverage): CalledFunction[] {
  const [whole, ...blocks] = ranges;
  // An asynchronous function may go on without a new call.
  if (whole === undefined || ranges.every(({ count }) => count === 0)) return [];
  return [
    { ...toRange(whole), calls: Math.max(1, whole.count), skipped: blocks.filter(({ count }) => count === 0).map(toRange) },
  ];
}

function toRange({ startOffset: start, endOffset: end }: Profiler.CoverageRange): TextRange {
  return { start, end };
}
