// Connects a run to external tools: the receiver of --push-metrics, or `windtunnel stack` if it runs.

import type { TargetName } from '../../observe/metrics/record.ts';
import type { Scrape } from '../../observe/metrics/scraper.ts';
import type { TraceOptions } from '../run-traces.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { type Link, liveLink, runLinks } from '../../observe/stack/links.ts';
import { MetricsPush } from '../../observe/stack/metrics-push.ts';
import type { MetricsReceiver } from '../../observe/stack/metrics-receiver.ts';
import { addressOf, type Answering, answering, readStackNote, type Stack, stackNotePath } from '../../observe/stack/stack.ts';
import { factsOf } from '../../systems/registry.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { warnOnStandardError } from '../../../telemetry/otel-variables.ts';
import { DEFAULT_SAMPLE } from './trace-settings.ts';

/** The tools that a run may send data to. Their availability has not been checked yet. */
export interface WantedTools {
  readonly pushTo: string | undefined;
  readonly stack: Stack | undefined;
  /** URLs that a run in a private network must be able to reach. */
  readonly addresses: readonly string[];
}

/**
 * Finds the stack through the state file that `windtunnel stack` writes; ports are never guessed.
 * @param pushTo the value of --push-metrics
 */
export async function wantedTools(pushTo: string | undefined, hasScenarios: boolean): Promise<WantedTools> {
  if (!hasScenarios) return { pushTo: undefined, stack: undefined, addresses: [] };
  const note = stackNotePath(process.env);
  // The user did not ask for a stack, so a corrupt state file causes only a warning.
  const stack = note && (await readStackNote(note).catch(warnOf));
  const ofStack = stack ? (['prometheus', 'grafana', 'jaeger', 'otlp'] as const).map((each) => addressOf(stack, each)) : [];
  return { pushTo, stack: stack || undefined, addresses: [...(pushTo === undefined ? [] : [pushTo]), ...ofStack] };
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
  static async connect({ pushTo, stack }: WantedTools): Promise<OutsideTools> {
    const answers = stack && (await answering(stack));
    const running = stack && answers?.prometheus === true ? { stack, answers } : undefined;
    if (pushTo === undefined && running === undefined) return new OutsideTools(undefined, undefined, false);
    // Import on demand, because OpenTelemetry's exporter is slow to load.
    const { findMetricsReceiver } = await import('../../observe/stack/metrics-receiver.ts');
    if (pushTo !== undefined) return new OutsideTools(running, await findMetricsReceiver(pushTo), false);
    const receiver = await findMetricsReceiver(addressOf(stack as Stack, 'prometheus')).catch(warnOf);
    return new OutsideTools(running, receiver, receiver !== undefined);
  }

  /** Sends traces to the stack's Jaeger, unless tracing is off or already has a destination. */
  tracesOf(traces: TraceOptions | undefined, scenarios: readonly ValidScenario[]): TraceOptions | undefined {
    if (traces === undefined || this.#running?.answers.jaeger !== true) return traces;
    // Do not export by default if the system was already running. Exporting would make that system trace every request, so the
    // user must ask for it with a flag.
    const hasSpans = traces.receive !== undefined || scenarios.every(({ system }) => factsOf(system).isLaunched);
    if (!hasSpans || (traces.destination ?? traces.readFrom) !== undefined) return traces;
    const { stack } = this.#running;
    const destination = { kind: 'otlp', url: `${addressOf(stack, 'otlp')}/v1/traces` } as const;
    return { ...traces, destination, sample: DEFAULT_SAMPLE, page: `${addressOf(stack, 'jaeger')}/trace/{traceId}` };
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

  async scenarioEnded(): Promise<void> {
    await this.#run?.push.scenarioEnded();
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
