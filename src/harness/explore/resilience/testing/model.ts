// A model of a shop, in place of real runs. It reads a variant's loads and faults, and makes up the requests and the traffic.

import { known } from '../../../../runtime/assert.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { Call, Details, TrafficReading } from '../../../result/documents/details.ts';
import type { FaultWindow, ScenarioResult } from '../../../result/schema.ts';
import { defineScenario, processes, type Scenario, type Variant } from '../../../scenario/scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import type { ValidLoad, ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { ValidStage } from '../../../workloads/executors/stages.ts';
import { varied } from '../../../scenario/variant.ts';
import { DEADLINE_EXCEEDED } from '../../../workloads/http/answer.ts';
import type { RowMachine } from '../scheduling/machine.ts';
import type { Played, PlayOutcome } from '../player.ts';
import { testResilience } from '../resilience.ts';
import type { Matrix } from '../session.ts';
import { parseSelector } from '../selector.ts';

/** A request to the model. `fault` is the last of the row's failures that has begun, also if it is over. */
export interface ModelRequest {
  readonly load: string;
  readonly atMs: number;
  readonly index: number;
  readonly fault: FaultWindow | undefined;
  readonly isDuring: boolean;
  /** Number of the row's run, from 1. 0 for the survey. */
  readonly run: number;
}

export interface ModelResponse {
  readonly tookMs?: number;
  readonly error?: string;
  /** Bytes and new connections from `api` to `db`. */
  readonly bytes?: number;
  readonly connections?: number;
  /** Connections that `db` refused, which a link counts only while it is cut. */
  readonly refused?: number;
  /** The result of a flow's check. Default: there is no check. */
  readonly check?: boolean;
}

export interface Model {
  /** Changes the response of the sound shop, which fails quickly while `db` is down. */
  readonly respond?: (request: ModelRequest) => ModelResponse | false | undefined;
  /** Returns the open connections, given the number of failures that have begun. */
  readonly open?: (failures: number) => number;
  readonly memory?: (failures: number, atMs: number) => number;
  /** Changes the result of a run. */
  readonly result?: (run: number, fault: FaultWindow) => Partial<ScenarioResult> | false;
  /** Changes the results of all runs, also of healthy ones. */
  readonly everyResult?: object;
  /** Changes the details of a run. `fault` is undefined in a healthy run. */
  readonly details?: (fault: FaultWindow | undefined, durationMs: number) => Partial<Details> | false | undefined;
  /** Returns the bytes that the service `idle` sends to `db` in the tenth of a second from `atMs`. Default: it never connects. */
  readonly worker?: (atMs: number, fault: FaultWindow | undefined) => number;
  /** Replaces the requests, which otherwise come ten times a second at any rate. */
  readonly calls?: (scenario: ValidScenario) => Call[];
  readonly stallMs?: number;
  /** Whether the traffic is read only when a failure begins and ends, as on a busy machine. */
  readonly missesReadings?: boolean;
  /** Time that a stopped member needs to start. */
  readonly comebackMs?: number;
  readonly isOnPackets?: boolean;
  /** Whether the link to `db` cannot read its protocol. */
  readonly isUnread?: boolean;
  readonly dropsPackets?: boolean;
  /** The calls between services in the result of every run. */
  readonly callTotals?: ScenarioResult['calls'];
  readonly hasOneReplica?: boolean;
  readonly loads?: Scenario['loads'];
  /** Whether the command has written the loads, and the flag --rate. */
  readonly hasGeneratedLoads?: boolean;
  readonly rate?: number;
  readonly optional?: readonly string[];
  readonly accept?: readonly string[];
  readonly skip?: readonly string[];
  /** The row's run during which Ctrl-C is pressed, counted over all rows. */
  readonly interruptedIn?: number;
  readonly resilience?: Scenario['resilience'];
  /** Lets rows run side by side. Default: they run in sequence. */
  readonly machine?: Partial<RowMachine>;
  readonly parallel?: number;
  readonly dbPort?: number;
  readonly drainTimeoutMs?: number;
  /** Called for each run, with the folders of all runs in progress. May change its outcome. */
  readonly onPlay?: (folder: string, running: readonly string[]) => Promise<Partial<PlayOutcome> | undefined | false>;
}

const closedLoop = (url: string) =>
  ({ executor: 'constant-vus', vus: 50, duration: '1m', workload: { kind: 'http', url } }) as const;

/** Runs the command's course on the model. Every variant is validated as a real run would do it. */
export async function testModel(
  only: readonly string[],
  model: Model = {},
): Promise<Matrix & { readonly variants: Variant<string>[]; readonly progress: string[] }> {
  const written = defineScenario({
    name: 'shop',
    description: 'A model.',
    system: processes({
      db: { command: ['db'], ...(model.dbPort !== undefined && { port: model.dbPort }) },
      idle: { command: ['idle'] },
      api: { count: model.hasOneReplica === true ? 1 : 2, command: ['api'] },
    }),
    ...(model.resilience && { resilience: model.resilience }),
    loads: model.loads ?? { orders: closedLoop('/orders'), price: closedLoop('/price') },
  });
  const parse = (text: string) => parseSelector(text, 'selector', text.split(/[:=]/));
  const interruption = new AbortController();
  const variants: Variant<string>[] = [];
  const progress: string[] = [];
  const running = new Set<string>();
  const matrix = await testResilience({
    target: {
      valid: validateScenario(written, 'shop', '/shop.ts'),
      written,
      dropsPackets: model.dropsPackets ?? false,
      rate: model.rate,
      hasGeneratedLoads: model.hasGeneratedLoads ?? false,
      drainTimeoutMs: model.drainTimeoutMs,
      timeoutMs: 10_000,
      recoveryMs: 5_000,
      warmupMs: 500,
    },
    only: only.map(parse),
    skip: (model.skip ?? []).map(parse),
    optional: (model.optional ?? []).map(parse),
    accept: (model.accept ?? []).map(parse),
    signal: interruption.signal,
    parallel: model.machine === undefined ? 1 : model.parallel,
    machine: {
      cores: 2,
      freeBytes: () => 8e9,
      async waitForRoom() {},
      findChangedFile: async () => undefined,
      ...model.machine,
    },
    async play(variant, folder) {
      if (variants.length === model.interruptedIn) interruption.abort();
      variants.push(variant);
      if (interruption.signal.aborted) return { problem: 'interrupted', hasReport: true };
      running.add(folder);
      const changes = await model.onPlay?.(folder, [...running]);
      running.delete(folder);
      const played = playModel(
        varied(written, variant, 'shop'),
        variant.faults?.length === 0 ? 0 : Number(/run-(\d+)$/.exec(folder)?.[1]),
        model,
      );
      return { ...played, ...changes };
    },
    async writeRepeat(variant, file) {
      validateScenario(varied(written, variant, 'shop'), file, '/shop.ts');
      return { file, command: `run ${file}` };
    },
    onProgress: (line) => void progress.push(line),
    async onMatrix() {},
  });
  return { ...matrix, variants, progress };
}

function playModel(scenario: Scenario, run: number, model: Model): Played {
  const valid = validateScenario(scenario, 'shop', '/shop.ts');
  const api = model.hasOneReplica === true ? 'api' : 'api-1';
  const faults = valid.faults.map(({ kind, target, between, atMs, durationMs }): FaultWindow => {
    const endMs = atMs + durationMs + (target === undefined ? 0 : (model.comebackMs ?? 200));
    return {
      kind,
      target: target ?? between?.join(' and ') ?? '',
      nodes: [],
      startMs: atMs,
      endMs,
      proof: { proven: true, observations: [] },
    };
  });
  const failures = faults.filter(({ kind }) => kind === faults.findLast((each) => each.kind !== 'partition')?.kind);
  const isCut = faults.some(({ kind }) => kind === 'partition');
  const isSlowed = (atMs: number) =>
    faults.some(({ kind, startMs, endMs }) => kind === 'latency' && atMs >= startMs && atMs < endMs);
  const sent = Object.entries(valid.loads).flatMap(([load, options]) =>
    arrivalsOf(options).map((atMs, index) => {
      const fault = failures.findLast(({ startMs }) => startMs <= atMs);
      const isDuring = fault !== undefined && atMs < fault.endMs;
      const isDown = isDuring && fault.kind !== 'latency' && fault.kind !== 'restart';
      const slowMs = failures[0]?.kind === 'restart' ? 305 : 105;
      const usual: ModelResponse =
        load === 'price' ? {} : isDown ? { error: 'HTTP_503' } : { bytes: 100, tookMs: isSlowed(atMs) ? slowMs : 5 };
      const {
        tookMs = 5,
        error,
        bytes = 0,
        connections = 0,
        refused = 0,
        check,
      } = { ...usual, ...model.respond?.({ load, atMs, index, fault, isDuring, run }) };
      const call: Call = { load, operation: 'GET', kind: 'request', startMs: atMs, endMs: atMs + tookMs, tookMs, error };
      return { call, bytes, connections: connections + (isCut ? refused : 0), refused, check };
    }),
  );
  const seconds = Array.from({ length: Math.ceil(valid.totalDurationMs / 1_000) + 1 }, (_, second) => second * 1_000);
  const begun = (atMs: number) => failures.filter(({ startMs }) => startMs < atMs).length;
  const delay = (atMs: number): number => failures.find(({ startMs, endMs }) => atMs > startMs && atMs < endMs)?.endMs ?? atMs;
  const traffic = [...(model.missesReadings === true ? seconds.map(delay) : seconds), ...faults.map(({ startMs }) => startMs)]
    .toSorted((a, b) => a - b)
    .map((atMs): TrafficReading => {
      const earlier = sent.filter(({ call }) => call.startMs < atMs);
      const [bytes = 0, opened = 0, resetsOfMachine = 0] = (['bytes', 'connections', 'refused'] as const).map((key) =>
        earlier.reduce((all, each) => all + each[key], 0),
      );
      const counts = { bytes, opened, open: model.open?.(begun(atMs)) ?? 1, resets: 0 };
      const directions = [
        { from: 'client', to: api, isDialler: true, ...counts, bytes: earlier.length },
        { from: api, to: 'db', isDialler: true, ...counts },
        { from: 'db', to: api, isDialler: false, ...counts },
        ...workerTraffic(atMs, failures[0], model),
      ];
      return { atMs, isOnPackets: model.isOnPackets ?? false, directions, resetsOfMachine };
    });
  const memoryBytes = seconds.map((atMs) => model.memory?.(begun(atMs), atMs) ?? 1e8);
  const surveyed = surveyModel(sent, api, model);
  const result = {
    faults,
    ...(valid.countCalls === true && { survey: surveyed.survey, calls: surveyed.calls }),
    ...(model.callTotals && { calls: model.callTotals }),
    checks: [],
    invalid: [],
    invalidKinds: [],
    reasons: [],
    roles: [],
    statistics: [],
    headline: [],
    loads: [],
    requests: [],
    routes: [],
    failures: [],
    phases: [],
    thresholds: [],
    configuration: valid,
    instrument: { lag: { max: model.stallMs ?? 1 }, eventLoopDelay: { max: 1 } },
    memberResources: [{ member: api, at: seconds, figures: { memoryBytes } }],
    ...model.everyResult,
    ...(run > 0 && model.result?.(run, known(failures[0], 'a row has a fault'))),
  };
  const checks = sent.flatMap(({ call, check }) =>
    check === undefined ? [] : [{ load: call.load, name: 'has items', atMs: call.endMs, passed: check }],
  );
  const details = { calls: model.calls?.(valid) ?? sent.map(({ call }) => call), checks, traffic, isCut: false };
  return {
    result: result as unknown as ScenarioResult,
    details: {
      ...details,
      ...(valid.countCalls === true && { statements: surveyed.statements }),
      ...model.details?.(failures[0], valid.totalDurationMs),
    },
  };
}

/** Each load has one route with a statement of its own. The warm route makes that statement if the load's last request did. */
function surveyModel(sent: readonly { readonly call: Call; readonly bytes: number }[], api: string, model: Model) {
  const hasLinks = model.isOnPackets !== true;
  const link = { from: 'api', to: 'db' };
  const loads = [...Map.groupBy(sent, ({ call }) => call.load)].map(([load, own]) => ({
    route: { load, name: `GET /${load}`, sent: 3, failed: own.at(-1)?.call.error === undefined ? 0 : 3 },
    statement: { ...link, name: `SELECT * FROM ${load}`, tables: [load] },
    startMs: own.find(({ bytes }) => bytes > 0)?.call.startMs,
    isUsing: hasLinks && own.at(-1)?.bytes !== 0,
  }));
  const read = loads.filter(({ startMs }) => startMs !== undefined && hasLinks && model.isUnread !== true);
  const calls = {
    dependencies: [{ ...link, ...(model.isUnread === true && { unread: ['unknown-protocol'] }) }],
    byName: read.map(({ statement }) => statement),
    routes: read.map(({ route, statement, isUsing }) => ({ ...route, byName: isUsing ? [statement] : [] })),
  };
  return {
    survey: { routes: loads.map(({ route, isUsing }) => ({ ...route, figures: { links: isUsing ? [link] : [] } })) },
    calls: hasLinks ? calls : undefined,
    statements: read.map(({ statement, startMs = 0 }) => ({
      ...statement,
      from: api,
      protocol: 'postgresql',
      connection: 1,
      startMs,
    })),
  };
}

/** Returns ten arrivals a second, except in the stages without a rate. */
function arrivalsOf({ startTimeMs, durationMs, ...load }: ValidLoad): number[] {
  const stages = (load['stages'] as readonly ValidStage[] | undefined) ?? [{ target: 1, durationMs }];
  const isSending = (atMs: number): boolean =>
    stages.find((_, at) => atMs < sum(stages.slice(0, at + 1), (stage) => stage.durationMs))?.target !== 0;
  return Array.from({ length: durationMs / 100 }, (_, index) => index * 100)
    .filter(isSending)
    .map((atMs) => startTimeMs + atMs);
}

function workerTraffic(untilMs: number, fault: FaultWindow | undefined, { worker }: Model): TrafficReading['directions'] {
  if (worker === undefined) return [];
  const sent = Array.from({ length: Math.floor(untilMs / 100) }, (_, index) => worker(index * 100, fault));
  const open = (sent.at(-1) ?? 1) > 0 ? 1 : 0;
  return [{ from: 'idle', to: 'db', isDialler: true, bytes: 50 + sum(sent), open, opened: 1, resets: 0 }];
}

/** Makes `load` respond in this way during the failure. */
export function during(load: string, response: ModelResponse): Model {
  return { respond: (request) => request.load === load && request.isDuring && response };
}

export const HANGS: ModelResponse = { tookMs: 10_000, error: DEADLINE_EXCEEDED };
