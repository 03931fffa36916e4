// Connects a run to external tools: the receiver of --push-metrics, or a stack that is up.

import { inspect } from 'node:util';
import { known } from '../../../runtime/assert.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { PACKAGE_ROOT } from '../../../runtime/package-files.ts';
import type { TargetName } from '../../observe/metrics/record.ts';
import type { Scrape } from '../../observe/metrics/scraper.ts';
import { describeCheckoutStack, isUp, SCRAPED_PORT } from '../../observe/stack/checkout-stack.ts';
import { isInside } from '../../systems/namespaces/namespaces.ts';
import type { TraceOptions } from '../run-options.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { type Link, liveLink, runLinks } from '../../observe/stack/links.ts';
import { MetricsPush } from '../../observe/stack/metrics-push.ts';
import type { MetricsReceiver } from '../../observe/stack/metrics-receiver.ts';
import { addressOf, type Answering, answering, readStackNote, type Stack, stackNotePath } from '../../observe/stack/stack.ts';
import { factsOf } from '../../systems/registry.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { warnOnStandardError } from '../../../telemetry/otel-variables.ts';
import type { Plan } from './plan.ts';
import { showResult } from '../../report/text/verdict/shown-result.ts';
import type { RunRecord } from './run-record.ts';
import { DEFAULT_SAMPLE } from './trace-settings.ts';

/** The tools that a run may send data to. */
export interface WantedTools {
  readonly pushTo: string | undefined;
  readonly stack: Stack | undefined;
  /** Whether the stack scrapes the run. Pushed metrics would then count twice. */
  readonly isScraped: boolean;
  /** URLs that a run in a private network must be able to reach. */
  readonly addresses: readonly string[];
}

/** Returns the receiver of --push-metrics, and the stack if one is up. */
export async function wantedTools({ pushTo, scenarios, metricsAddress }: Plan): Promise<WantedTools> {
  if (scenarios.length === 0) return { pushTo: undefined, stack: undefined, isScraped: false, addresses: [] };
  const stack = await findStack(scenarios);
  const ofStack = stack ? (['prometheus', 'grafana', 'jaeger', 'otlp'] as const).map((each) => addressOf(stack, each)) : [];
  const isScraped = stack?.folder === PACKAGE_ROOT && metricsAddress?.port === SCRAPED_PORT;
  return { pushTo, stack, isScraped, addresses: [...(pushTo === undefined ? [] : [pushTo]), ...ofStack] };
}

/** A run that restarts itself in a private network cannot look for the stack there, so it inherits the stack's folder. */
const FOUND_STACK = 'WINDTUNNEL_FOUND_STACK';

/** Returns the stack of `windtunnel stack` or that of docker-compose.yml, whichever is up. */
export async function findStack(scenarios: readonly ValidScenario[]): Promise<Stack | undefined> {
  const note = stackNotePath(process.env);
  if (note === undefined) return undefined;
  // The user did not ask for a stack, so a corrupt state file causes only a warning.
  const stacks = [await readStackNote(note).catch(warnOf), await describeCheckoutStack(process.env)].flatMap(
    (each) => each ?? [],
  );
  if (isInside('network')) return stacks.find(({ folder }) => folder === process.env[FOUND_STACK]);
  // The nodes of docker-compose.yml send their spans to the Jaeger beside them.
  if (scenarios.some(({ system }) => isReferenceIn('compose', system))) stacks.reverse();
  const systems = inspect(scenarios, { depth: 6 });
  for (const stack of stacks) {
    // A system under test may use the port of Prometheus, and must get no request beyond its load.
    if (new RegExp(`:${stack.ports.prometheus}\\b`).test(systems) || !(await isUp(stack))) continue;
    process.env[FOUND_STACK] = stack.folder;
    return stack;
  }
  return undefined;
}

function isReferenceIn(place: 'compose' | 'docker', system: ValidScenario['system']): boolean {
  const { name, store } = factsOf(system);
  return name === place && store?.protocol === 'sql';
}

function warnOf(error: unknown): undefined {
  warnOnStandardError(errorMessage(error));
}

interface RunningStack {
  readonly stack: Stack;
  readonly answers: Answering;
}

export class OutsideTools {
  readonly #running: RunningStack | undefined;
  readonly #receiver: MetricsReceiver | undefined;
  /** The stack whose dashboards show this run. Undefined if the metrics do not go to the stack. */
  readonly #shownIn: RunningStack | undefined;
  #run: { readonly id: string; readonly fromMs: number; readonly push: MetricsPush } | undefined;

  private constructor(running: RunningStack | undefined, receiver: MetricsReceiver | undefined, isShown: boolean) {
    this.#running = running;
    this.#receiver = receiver;
    this.#shownIn = isShown ? running : undefined;
  }

  /**
   * Checks which tools respond.
   * @throws MetricsReceiverError if the receiver of --push-metrics does not accept metrics
   */
  static async connect({ pushTo, stack, isScraped }: WantedTools): Promise<OutsideTools> {
    const answers = stack && (await answering(stack));
    const running = stack && answers?.prometheus === true ? { stack, answers } : undefined;
    if (pushTo === undefined && (running === undefined || isScraped)) return new OutsideTools(running, undefined, false);
    // Import on demand, because OpenTelemetry's exporter is slow to load.
    const { findMetricsReceiver } = await import('../../observe/stack/metrics-receiver.ts');
    if (pushTo !== undefined) return new OutsideTools(running, await findMetricsReceiver(pushTo), false);
    const receiver = await findMetricsReceiver(addressOf(stack as Stack, 'prometheus')).catch(warnOf);
    return new OutsideTools(running, receiver, receiver !== undefined);
  }

  /** Sends traces to the stack's Jaeger, unless tracing is off or already has a destination. */
  tracesOf(traces: TraceOptions | undefined, scenarios: readonly ValidScenario[]): TraceOptions | undefined {
    if (traces === undefined || this.#running?.answers.jaeger !== true) return traces;
    if ((traces.destination ?? traces.readFrom) !== undefined) return traces;
    // Nodes in containers cannot reach a port on loopback. The run still exports their spans of the traces that it keeps.
    const sample = scenarios.some(({ system }) => isReferenceIn('docker', system)) ? 0 : DEFAULT_SAMPLE;
    const { stack } = this.#running;
    const destination = { kind: 'otlp', url: `${addressOf(stack, 'otlp')}/v1/traces` } as const;
    return { ...traces, destination, sample, isUnasked: true, page: `${addressOf(stack, 'jaeger')}/trace/{traceId}` };
  }

  /**
   * Starts pushing metrics, and returns lines to print.
   * @param wallMs start of the run, in ms since the epoch
   */
  begin(id: string, wallMs: number): string[] {
    if (this.#receiver !== undefined) this.#run = { id, fromMs: wallMs, push: new MetricsPush(this.#receiver, id) };
    return this.#shownIn === undefined ? [] : [lineOf(liveLink(this.#shownIn.stack, this.#shownIn.answers))];
  }

  scraped(scenario: string, target: TargetName, scrape: Scrape): void {
    this.#run?.push.scraped(scenario, target, scrape);
  }

  /** Pushes the result of the record's last scenario. */
  async scenarioEnded(record: RunRecord): Promise<void> {
    if (this.#run === undefined) return;
    const run = record.soFar('complete');
    await this.#run.push.scenarioEnded(showResult(run, known(run.scenarios.at(-1), 'a scenario'), shortPath(record.page)));
  }

  /**
   * Returns lines to print: where the metrics went, and whether any were lost.
   * @param hidesQueries whether the lines go to standard error, where secrets are masked. Masking would break the query part of a
   * link
   */
  end(wallMs: number, hidesQueries: boolean): string[] {
    if (this.#run === undefined) return [];
    const { id, fromMs, push } = this.#run;
    const shown = this.#shownIn;
    const where =
      shown === undefined
        ? [`metrics went to ${this.#receiver?.shown}, with run="${id}"`]
        : (hidesQueries
            ? [liveLink(shown.stack, shown.answers)]
            : runLinks(shown.stack, shown.answers, id, { fromMs, toMs: wallMs })
          ).map(lineOf);
    return push.problem === undefined ? where : [...where, push.problem];
  }
}

function lineOf([what, url]: Link): string {
  return `${what}: ${url}`;
}
