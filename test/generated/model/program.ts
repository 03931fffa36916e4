// Translates an application into what its services and its load do, so that the players need to know nothing of names or SQL.

import type { Instruction } from './interpreter.ts';
import { writeQuery, writeWrite } from './statements.ts';
import { type Application, flattenSteps, listSteps, resolveName, type Route, type Step, type Timer } from './trial.ts';

export interface RouteProgram {
  readonly key: string;
  readonly method: 'GET' | 'POST';
  /** The path and the query. {id} stands for a number, and {slug} for words. */
  readonly url: string;
  /** The name of a GraphQL operation. */
  readonly operation: string | undefined;
  readonly work: readonly Instruction[];
  readonly job: readonly Instruction[] | undefined;
  readonly isWrapped: boolean;
  readonly times: number;
  readonly every: number;
  readonly needs: string | undefined;
}

export interface Program {
  /** The name of each service by its role. The services of `endpoints` come in addition. */
  readonly services: { readonly api: string; readonly db: string } & Partial<
    Readonly<Record<'queue' | 'worker' | 'scheduler' | 'mailer', string>>
  >;
  readonly routes: readonly RouteProgram[];
  readonly endpoints: readonly { readonly service: string; readonly path: string; readonly work: readonly Instruction[] }[];
  readonly timers: readonly (Omit<Timer, 'work'> & { readonly work: readonly Instruction[] })[];
  readonly acknowledgesFirst: boolean;
  /** The mailer then exits with the code 1. */
  readonly crashAfterRequests: number | undefined;
}

export function compile(application: Application): Program {
  const { routes, timers, acknowledgesFirst = false, crashAfterRequests } = application;
  const name = (key: string): string => resolveName(application, key);
  const translate = (step: Step): Instruction => {
    const { when } = step;
    if (step.kind === 'query')
      return { kind: 'statements', when, statements: [writeQuery(application, step)], times: step.times };
    if (step.kind === 'write') return { kind: 'statements', when, statements: writeWrite(application, step), times: 1 };
    if (step.kind !== 'call') return step;
    return { ...step, endpoints: step.endpoints.map(({ service, key }) => ({ service: name(service), path: `/${name(key)}` })) };
  };
  return {
    services: {
      api: name('api'),
      db: name('db'),
      ...(routes.some(({ job }) => job !== undefined) && { queue: name('queue'), worker: name('worker') }),
      ...(timers.some((timer) => timer.in === 'scheduler') && { scheduler: name('scheduler') }),
      ...(crashAfterRequests !== undefined && { mailer: name('mailer') }),
    },
    routes: routes.map((route) => ({
      key: route.key,
      method: isPosted(route) ? 'POST' : 'GET',
      url: writeUrl(route, name(route.key)),
      operation: route.address === 'graphql' ? name(route.key) : undefined,
      work: route.work.map(translate),
      job: route.job?.map(translate),
      isWrapped: route.isWrapped === true,
      times: route.times ?? 1,
      every: route.every ?? 1,
      needs: route.needs,
    })),
    endpoints: listSteps(application)
      .flatMap((step) => (step.kind === 'call' ? step.endpoints : []))
      .map(({ service, key, work }) => ({ service: name(service), path: `/${name(key)}`, work: work.map(translate) })),
    timers: timers.map((timer) => ({ ...timer, work: timer.work.map(translate) })),
    acknowledgesFirst,
    crashAfterRequests,
  };
}

function isPosted({ address, job, work }: Route): boolean {
  return address === 'graphql' || job !== undefined || flattenSteps(work).some(({ kind }) => kind === 'write');
}

function writeUrl({ address }: Route, word: string): string {
  const urls = {
    plain: `/${word}`,
    id: `/${word}/{id}`,
    slug: `/${word}/{slug}`,
    dotted: `/.well-known/${word}.json`,
    'query-word': `/index.php?action=${word}`,
    graphql: '/graphql',
  };
  return urls[address];
}
