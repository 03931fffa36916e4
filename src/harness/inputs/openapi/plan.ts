// Decides which operations a flow calls, and with which ids.
//
// 1. A step comes after every step whose result it uses.
// 2. A request that changes or deletes an object gets the id of one that the same iteration created.

import { type AvailableCredentials, chooseCredentials } from './credentials.ts';
import { IdSources } from './id-sources.ts';
import { VariableNames } from './names.ts';
import type { ApiOperation, LeftOutOperation } from './operations.ts';
import { findNeverDeleted, orderSteps } from './order.ts';
import { PathIds } from './path-ids.ts';
import { writeRequestParts } from './request-parts.ts';
import {
  isDelete,
  isDisruptive,
  isProfileUpdate,
  isRead,
  lastSegmentWords,
  managesLogin,
  nounOf,
  PARAMETER,
  routeOf,
  Routes,
} from './routes.ts';
import { LeftOutError, USE_OWN_REQUEST } from './schemas.ts';
import type { Api, FlowStep, IdBinding, PlanContext, RequestRepair } from './steps.ts';
import { createValueRules } from './value-rules.ts';
import { isIdName } from './values.ts';

/** Length of the longest chain of operations that need each other. */
const MAX_CHAIN = 50;
const NO_OBJECT = 'it fails on a newly created object, and no operation lists existing ones; give an id with --param';

export interface FlowPlan {
  readonly steps: readonly FlowStep[];
  readonly leftOut: readonly LeftOutOperation[];
  /** Names of the operations whose objects stay. */
  readonly neverDeleted: readonly string[];
}

/** Returns a reason to leave an operation out, if there is one. */
type ProblemFinder = (operation: ApiOperation) => string | undefined;

export interface PlanOptions {
  /** Reads that must take their ids from lists, because they fail on a new object. A new repository has no commit to read. */
  readonly readsExisting?: ReadonlySet<string>;
  /** By the name of the operation. */
  readonly repairs?: ReadonlyMap<string, RequestRepair>;
  /** Whether a trial has shown that the lists have those ids. Default false. */
  readonly isTried?: boolean;
}

/** @throws UsageError if the document exceeds a limit */
export function planFlow(
  api: Api,
  credentials: AvailableCredentials,
  findProblem: ProblemFinder,
  { readsExisting = new Set(), repairs = new Map(), isTried = false }: PlanOptions,
): FlowPlan {
  const shared = { ...api, repairs, routes: new Routes(api.operations, api.schemas), names: new VariableNames() };
  const plan = (
    operations: readonly ApiOperation[],
    isExcluded: (operation: ApiOperation) => boolean,
    deletedNouns = new Set<string>(),
  ): FlowPlan =>
    new Planner(
      { ...shared, deletedNouns },
      credentials,
      (each) => findProblem(each) ?? (isExcluded(each) ? NO_OBJECT : undefined),
    ).plan(operations);
  const onNew = plan(api.operations, ({ name }) => readsExisting.has(name));
  const missing = new Set(onNew.leftOut.map(({ operation }) => operation));
  const reads = api.operations.filter((each) => missing.has(each.name) && isRead(each));
  const deleted = new Set(onNew.steps.flatMap(({ deletes }) => (deletes === undefined ? [] : nounOf(deletes.operation.path))));
  const found = plan(reads, (each) => !isRead(each), deleted).steps.filter(({ operation }) => missing.has(operation.name));
  const onExisting = [...new Set(found.flatMap((step) => [...step.needs, step]))];

  // A list that both parts read would have two different costs under one name.
  const names = new Set(onExisting.map(({ operation }) => operation.name));
  const needed = new Set(onNew.steps.flatMap(({ needs }) => [...needs]));
  const isReplaced = (step: FlowStep): boolean =>
    names.has(step.operation.name) && !needed.has(step) && (isTried || step.needs.size === 0);
  const kept = onNew.steps.filter((step) => !isReplaced(step));
  return {
    steps: kept.toSpliced(kept.findLastIndex(({ phase }) => phase === 'Create' || phase === 'Read') + 1, 0, ...onExisting),
    leftOut: onNew.leftOut.filter(({ operation }) => !names.has(operation)),
    neverDeleted: onNew.neverDeleted,
  };
}

class Planner {
  readonly #credentials: AvailableCredentials;
  readonly #findProblem: ProblemFinder;
  readonly #context: PlanContext;
  readonly #ids: IdSources;
  readonly #leftOut: LeftOutOperation[] = [];
  readonly #planned = new Map<ApiOperation, FlowStep | undefined>();
  /** In the order in which their planning ended, so each comes after those that it needs. */
  readonly #steps: FlowStep[] = [];
  /** The step that deletes the object of each creating step. */
  readonly #deletions = new Map<FlowStep, FlowStep>();
  #chain = 0;

  constructor(shared: Omit<PlanContext, 'plan'>, credentials: AvailableCredentials, findProblem: ProblemFinder) {
    this.#credentials = credentials;
    this.#findProblem = findProblem;
    this.#context = { ...shared, plan: (operation) => operation && this.#planOnce(operation) };
    this.#ids = new IdSources(this.#context);
  }

  plan(operations: readonly ApiOperation[]): FlowPlan {
    const depth = ({ path }: ApiOperation) => path.split('{').length;
    for (const operation of operations.toSorted((a, b) => depth(a) - depth(b))) this.#planOnce(operation);
    const cleanup = [...this.#deletions].flatMap(([created, deletion]) => this.#planCleanup(created, deletion));
    const steps = orderSteps([...this.#steps, ...cleanup]);
    return { steps, leftOut: this.#leftOut, neverDeleted: findNeverDeleted(steps).map(({ operation }) => operation.name) };
  }

  #planOnce(operation: ApiOperation): FlowStep | undefined {
    if (this.#planned.has(operation) || this.#chain >= MAX_CHAIN) return this.#planned.get(operation);
    this.#planned.set(operation, undefined);
    this.#chain++;
    try {
      const step = this.#planStep(operation);
      this.#planned.set(operation, step);
      this.#steps.push(step);
      if (step.deletes !== undefined) this.#deletions.set(step.deletes, step);
    } catch (error) {
      if (!(error instanceof LeftOutError)) throw error;
      this.#leftOut.push({ operation: operation.name, reason: error.message, group: error.group });
    }
    this.#chain--;
    return this.#planned.get(operation);
  }

  /** @throws LeftOutError */
  #planStep(operation: ApiOperation): FlowStep {
    const { document, routes, schemas } = this.#context;
    const problem = this.#findProblem(operation) ?? findUnsuitable(operation);
    if (problem !== undefined) throw new LeftOutError(problem);
    const credentials = chooseCredentials(document, schemas, operation, this.#credentials);
    const { bindings, chosenId } = new PathIds(operation, this.#context, this.#ids);
    const { rules, used } = createValueRules(operation, bindings, this.#context, this.#ids);
    const parts = writeRequestParts(operation, rules);

    const target = bindings.at(-1) ?? used.target;
    const isCreator = routes.isCreator(operation) || chosenId !== undefined;
    // Below an existing object, a POST is harmless only if it makes an object with an id of its own.
    const addsObject = isCreator && (target === undefined || routes.findItemId(operation) !== undefined);
    const changesOwnProfile = rules.omitted !== undefined && isProfileUpdate(operation) && credentials.length > 0;
    if (target?.isOwned !== true && !changesOwnProfile && (isDisruptive(operation) || !(addsObject || isRead(operation))))
      throw new LeftOutError(`it could change data that the load did not create; ${USE_OWN_REQUEST}`);
    const isAboutTarget =
      nounOf(target?.step?.operation.path ?? '') === nounOf(operation.path.replace(/\/(delete|remove|destroy)$/, ''));
    const deletes = isDelete(operation) && isAboutTarget ? target?.step : undefined;
    const rival = deletes === undefined ? this.#findItemDeletion(operation) : this.#deletions.get(deletes);
    if (rival !== undefined)
      throw new LeftOutError(
        `${rival.operation.name} deletes the same object; exclude that operation with --exclude to test this one`,
        'another operation deletes the same object; choose between them with --exclude',
      );

    // Add a part before it is read, as with PUT /teams/{id}/members/{user}.
    const addsPart =
      operation.method !== 'PATCH' &&
      !changesOwnProfile &&
      !isAboutTarget &&
      routes.find('GET', routeOf(operation.path)) !== undefined;
    return {
      operation,
      phase: isDelete(operation) ? 'Delete' : isRead(operation) ? 'Read' : isCreator || addsPart ? 'Create' : 'Update',
      isCreator,
      deletes,
      pathValues: bindings.map((each) => each.use()),
      idSource: target?.isExact === true ? target.step : undefined,
      ...parts,
      credentials,
      needs: needsOf([...bindings, ...used.bindings]),
      chosenId: chosenId ?? used.chosenId,
      lookup: used.lookup,
      updates:
        isAboutTarget && /^(PUT|PATCH)$/.test(operation.method) && operation.response.schema !== undefined
          ? target?.step
          : undefined,
      result: { fields: new Map() },
    };
  }

  /** Returns the step that deletes the only item of a collection which this operation clears, if it may then answer 404. */
  #findItemDeletion({ method, path, statuses }: ApiOperation): FlowStep | undefined {
    const { routes, plan } = this.#context;
    const step = method === 'DELETE' && statuses.includes('404') ? plan(routes.find('DELETE', `${routeOf(path)}/{}`)) : undefined;
    return step?.deletes === undefined ? undefined : step;
  }

  /** Repeats a deletion for the objects of the same kind that other operations create. */
  #planCleanup(created: FlowStep, deletion: FlowStep): FlowStep[] {
    const { routes } = this.#context;
    const { operation, body, query, pathValues } = deletion;
    const route = routeOf(operation.path);
    if (body !== undefined || query.length > 0 || !route.endsWith('}')) return [];
    const noun = nounOf(operation.path);
    const wanted = [...operation.path.matchAll(PARAMETER)].map(([, name = '']) => routes.describeId(operation, name, noun));
    return routes.listCreators(noun).flatMap((creator) => {
      const other = this.#planned.get(creator);
      if (other === undefined || this.#deletions.has(other)) return [];
      const isSibling = creator === routes.findCreator(route.slice(0, -'/{}'.length));
      if (!isSibling && !(/^[^{]*(\/\{\})+$/.test(route) && routes.haveSameResponse(created.operation, creator))) return [];
      const own = isSibling ? wanted.slice(-1) : wanted;
      const bindings = own.flatMap((each) => this.#ids.fromCreator(other, each, isSibling) ?? []).filter((each) => each.isOwned);
      if (bindings.length < own.length) return [];
      const values = [...pathValues.slice(0, -own.length), ...bindings.map((each) => each.use())];
      const step = { ...deletion, deletes: other, idSource: undefined, pathValues: values, needs: needsOf(bindings) };
      this.#deletions.set(other, step);
      return [step];
    });
  }
}

function needsOf(bindings: readonly IdBinding[]): Set<FlowStep> {
  return new Set(bindings.flatMap(({ step }) => (step === undefined ? [] : [...step.needs, step])));
}

function findUnsuitable(operation: ApiOperation): string | undefined {
  const { path, statuses, response } = operation;
  const words = lastSegmentWords(operation);
  if (statuses.includes('101') || response.mediaTypes.join() === 'text/event-stream')
    return 'it responds with a stream that may not end; use http.stream or openWebSocket in a scenario';
  if (/^(login|signin|authenticate)$/.test(words.join(''))) return `it needs the credentials of an account; ${USE_OWN_REQUEST}`;
  if (managesLogin(operation))
    return `it manages logins, and needs values that the document does not describe; ${USE_OWN_REQUEST}`;
  const lastName = [...path.matchAll(PARAMETER)].at(-1)?.[1] ?? 'id';
  if (!isRead(operation) && /^(rename|move|transfer)$/.test(words.at(-1) ?? '') && !isIdName(lastName))
    return `it would rename the object, so that the load could not delete it afterwards; ${USE_OWN_REQUEST}`;
  return undefined;
}
