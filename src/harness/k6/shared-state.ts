// The state that the users of a script share within one thread.

import { systemClock } from '../../runtime/clock.ts';
import type { MetricKind } from '../result/parts/script.ts';
import { ScriptAddresses } from './addresses.ts';
import type { JobSettings } from './job-settings.ts';
import { DataFiles } from './loading/data-files.ts';
import type { ScriptFiles } from './loading/files.ts';
import { defaultOptions, type ScriptOptions, type WrittenOptions } from './options.ts';
import { BUILT_IN_METRICS, SeriesIndex } from './series.ts';

const MAX_NOTES = 20;
/** Names that show that a script has asynchronous code. */
const ASYNCHRONOUS = ['async', 'then', 'Promise', 'asyncRequest', 'setTimeout', 'setInterval'];

export class SharedState {
  readonly files: ScriptFiles;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly settings: JobSettings;
  readonly isAsynchronous: boolean;
  /** Whether the script may change an object that its users share. */
  readonly changesPrototypes: boolean;
  /** Notes from the top-level code. */
  readonly loadingNotes = new Set<string>();
  readonly dataFiles = new DataFiles();
  readonly sharedArrays = new Map<string, readonly unknown[]>();
  readonly metrics = new Map<string, MetricKind>(BUILT_IN_METRICS);
  readonly stepNames = new Set<string>();
  readonly progress = { active: 0, completed: 0, interrupted: 0 };
  /** Whether `console` prints nothing. Every thread reads the options, which is no reason to print the script's greeting again. */
  isQuiet = false;
  /** The error with which a user has stopped the test. */
  stoppedBy: Error | undefined;

  // The fields of this group have their defaults until the script has run once, and its options are known.
  options: ScriptOptions = defaultOptions();
  /** The value of `exec.test.options`. */
  consolidatedOptions: WrittenOptions = {};
  series = new SeriesIndex([]);
  addresses = new ScriptAddresses({}, { hosts: {}, dns: {} });
  maxUsers = 0;
  hasSummary = false;

  #startedWallMs: number | undefined;
  #nextRequestMs = 0;
  readonly #notes = new Set<string>();

  constructor(files: ScriptFiles, environment: SharedState['environment'], settings: JobSettings) {
    this.settings = settings;
    this.files = files;
    this.environment = environment;
    this.changesPrototypes = files.mentions('prototype') || files.requiresFiles || files.includes('/k6chaijs/');
    this.isAsynchronous = ASYNCHRONOUS.some((name) => files.mentions(name));
  }

  /** Wall-clock time at which the test began. */
  get startedWallMs(): number {
    return this.#startedWallMs ?? systemClock.wallTime();
  }

  get elapsedMs(): number {
    return systemClock.wallTime() - this.startedWallMs;
  }

  /** Notes that a load has begun. The first one tells when the test began. */
  loadBegan(startTimeMs: number): void {
    this.#startedWallMs ??= systemClock.wallTime() - startTimeMs;
  }

  /** @throws TypeError if k6 would refuse the name, or if it belongs to a metric of another type */
  declareMetric(name: string, kind: MetricKind): void {
    const known = this.metrics.get(name) ?? kind;
    if (!/^[^{}:]{1,128}$/.test(name))
      throw new TypeError(`the name of a metric must have 1 to 128 letters, digits or '_', not '${name}'`);
    if (known.type !== kind.type)
      throw new TypeError(`the metric '${name}' exists already, as a ${known.type}; give one of the two metrics another name`);
    this.metrics.set(name, known);
  }

  isNewNote(text: string): boolean {
    return this.#notes.size < MAX_NOTES && this.#notes.size < this.#notes.add(text).size;
  }

  /** Returns how many milliseconds the next request must wait, so that all users together keep to the option `rps`. */
  takeRequestSlot(): number {
    const nowMs = systemClock.now();
    const slotMs = Math.max(nowMs, this.#nextRequestMs);
    this.#nextRequestMs = slotMs + 1_000 / this.options.rps;
    return slotMs - nowMs;
  }
}
