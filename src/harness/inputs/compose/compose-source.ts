// Generates a scenario for a compose file. The only fault that it enables is a crash, because a run must observe the effect of
// each fault, and a crash can be observed on any system. The effect of a network fault can be observed only if the load crosses
// that network.

import { frontOf } from '../../systems/kinds/compose/front.ts';
import { isStorePort } from '../../systems/store-ports.ts';
import type { ComposeModel } from '../../systems/kinds/compose/model.ts';
import { longRunning, type ServiceOutline } from '../../systems/kinds/compose/outline.ts';
import { quote } from '../source/scenario-source.ts';

export interface ComposeSourceOptions {
  readonly name: string;
  /** Import path of `defineScenario`. */
  readonly module: string;
  /** Paths of the compose files, relative to the new module. */
  readonly files: readonly string[];
  readonly profiles: readonly string[];
  readonly model: ComposeModel;
  /** The project's services. At least one of them must be long-running. */
  readonly outline: readonly ServiceOutline[];
}

/** Returns the scenario's source code, and in `load` a description of its load for the user. */
export function composeSource(options: ComposeSourceOptions): { readonly source: string; readonly load: string } {
  const { name, module, files, profiles, model, outline } = options;
  const running = longRunning(outline);
  const front = frontOf(outline)?.service;
  const workload = front !== undefined && mayBeHttp(front, model) ? requests(front, model) : connections(front);
  const victim = front ?? running[0];
  const behind = running.find((service) => victim?.needs.includes(service.name)) ?? running.find((service) => service !== victim);
  const [member = '', other = 'load'] = [victim?.members[0], behind?.members[0]];
  const pair = inComment(list([member, other]));
  const more = [
    ...(front ? [`requestsTo: ${quote(front.name)}`] : []),
    ...(profiles.length > 0 ? [`profiles: ${list(profiles)}`] : []),
    "ports: 'free'",
  ];
  const args = [files.length === 1 ? quote(files[0] ?? '.') : list(files), '{}', `{ ${more.join(', ')} }`];
  const source = `// Your editor shows the documentation of every option. For a list of all kinds of workloads and
// faults: npx --no-install windtunnel run --list

${workload.imports}import { compose, defineScenario } from ${quote(module)};

export default defineScenario({
  name: ${quote(name)},
  description: ${quote(`${member} crashes under load: what does that cost, and does it come back?`)},

  // The run starts a project of its own, with new volumes, and removes it afterwards. The second
  // argument takes what the file does not say, such as { api: { metrics: '/metrics' } }.
  // Members: ${inComment(running.flatMap(({ members }) => members).join(', '))}.
  system: compose(${args.join(', ')}),

  // 'both' surveys each route on one fresh system, and times the load on another. 'combined' starts
  // one system, and sends only the load.
  passes: 'both',

  loads: {
    requests: {
      // Operations begin on schedule, whether or not earlier ones have finished.
      executor: 'constant-arrival-rate',
      rate: 20, // operations per second
      // The load must outlast the restart after the crash below, and the recovery.
      duration: '45s',
      // How many operations may wait at once. During an outage, 20 more pile up every second.
      preAllocatedVUs: 50,
      maxVUs: 1_000,
${workload.source}
    },
  },

  // What goes wrong, and when. Every fault must prove that it happened, or the run is INVALID.
  faults: [
    { kind: 'crash', target: ${quote(member)}, at: '12s', duration: '1s' },
    // These need a load that makes the two talk to each other.
    // { kind: 'latency', between: ${pair}, delay: '50ms', at: '4s', duration: '2s' },
    // { kind: 'partition', between: ${pair}, at: '8s', duration: '2s' },
  ],

  // A crossed threshold gives exit code 99. Times are milliseconds, and shares go from 0 to 1. The
  // phases are warmup, baseline, fault, recovery and after.
  thresholds: {
    'operations_failed{phase:baseline}': ['rate<0.01'],
    // 'response_time{phase:baseline}': ['p(95)<200'],
  },
});
`;
  return { source, load: workload.says };
}

/** Usual ports of TLS and of gRPC. A service on one of them is assumed not to speak plain HTTP. */
const NOT_PLAIN_HTTP = new Set([443, 8_443, 50_051]);

/** Ports on which published images usually serve HTTP. */
const USUAL_HTTP = /^(8[01]|1313|1337|2368|[345]00\d|4200|5173|5601|5678|[89]\d{3})$/;
/** Images whose main port is among those, but has another protocol. */
const OTHER_PROTOCOLS =
  /(^|[/:_.-])(fpm|logstash|fluentd?|fluent-bit|redpanda|kafka|graphite|statsd|mosquitto|clickhouse)($|[/:_.@-])/i;

/** A project's own service is assumed to speak HTTP on any port. A published image needs a sign that it does. */
function mayBeHttp(front: ServiceOutline, model: ComposeModel): boolean {
  const {
    name,
    image = '',
    ports: [port = 0],
  } = front;
  if (healthPath(front, model) !== undefined && !NOT_PLAIN_HTTP.has(port)) return true;
  if (isStorePort(port) || NOT_PLAIN_HTTP.has(port) || OTHER_PROTOCOLS.test(`${image}/${name}`)) return false;
  return image === '' || model.services?.[name]?.build !== undefined || USUAL_HTTP.test(String(port));
}

interface WrittenWorkload {
  readonly imports: string;
  readonly source: string;
  readonly says: string;
}

function requests(front: ServiceOutline, model: ComposeModel): WrittenWorkload {
  const path = healthPath(front, model);
  const workload =
    path === undefined
      ? `// Put a real request here. Until then, any response except 5xx is a success.
      workload: { kind: 'http', url: '/', expectStatus: ['2xx', '3xx', '4xx'] },`
      : `// This is what its health check asks for. Put a real request here.
      workload: { kind: 'http', url: ${quote(path)}, expectStatus: ['2xx', '3xx'] },`;
  return { imports: '', source: `      ${workload}`, says: `it asks ${front.name} for ${path ?? '/'}` };
}

function connections(front: ServiceOutline | undefined): WrittenWorkload {
  return {
    imports: "import { once } from 'node:events';\nimport { connect } from 'node:net';\n",
    source: `      // No service seems to speak plain HTTP, so this only connects. Put your client's call here.
      workload: {
        kind: 'function',
        async run({ address }) {
          const { hostname, port } = new URL(\`tcp://\${address()}\`);
          const socket = connect(Number(port), hostname.replaceAll(/[[\\]]/g, ''));
          await once(socket, 'connect');
          socket.destroy();
        },
      },`,
    says: `it only connects to ${front?.name ?? 'a port that an image exposes'}`,
  };
}

/** Returns the path that the service's health check requests on its main port, unless that request may need a secret. */
function healthPath({ name, ports: [main] }: ServiceOutline, { services = {} }: ComposeModel): string | undefined {
  const { healthcheck } = services[name] ?? {};
  const command = [healthcheck?.test ?? []].flat().join(' ');
  const [, port = '80', path] =
    /\b(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::(\d+))?(\/[\w./~-]*)(?=[\s'"`;|&)]|$)/.exec(command) ?? [];
  const needsMore = /\s(-[HuXd]|--(header|user|request|data|post-data))/.test(command);
  return Number(port) === main && !needsMore ? path : undefined;
}

function list(texts: readonly string[]): string {
  return `[${texts.map(quote).join(', ')}]`;
}

/** Makes text safe for a `//` comment by replacing all of JavaScript's line terminators. */
function inComment(text: string): string {
  return text.replaceAll(/[\n\r\u2028\u2029]/g, ' ');
}
