import {
  type Autocannon,
  type BankWorkload,
  type ConstantVus,
  type CrashFault,
  defineScenario,
  type LatencyFault,
  type PartitionFault,
  type PartitionShape,
  type SqlParameter,
  type TargetSpec,
} from '@windtunnel/harness/scenario';

interface ExplainedLatency extends LatencyFault {
  readonly why?: string;
}

const target: TargetSpec = { kind: 'process' };
const shape: PartitionShape = 'halves';
const crash: CrashFault = { kind: 'crash', target: 'leader', at: '3s', duration: '1s' };
const slow: ExplainedLatency = { kind: 'latency', target: crash.target, links: 'all', delay: '5ms', at: '5s', duration: '1s' };
const split: PartitionFault = { kind: 'partition', shape, at: '7s', duration: '1s' };
const workload: BankWorkload = { kind: 'bank', accounts: 4 };
const bank: ConstantVus = { executor: 'constant-vus', vus: 2, duration: '10s', workload };
const web: Autocannon = { executor: 'autocannon', connections: 1, duration: '10s', workload: { kind: 'http', url: '/healthz' } };
const params: SqlParameter[] = [{ integer: [1, 9] }];

export default defineScenario({
  name: 'named-types',
  description: `Parts with names of their own, and a partition into ${split.shape.toUpperCase()}.`,
  target,
  cluster: { nodes: 3, reads: 'leader', links: true },
  loads: { bank, web, sql: { ...bank, workload: { kind: 'sql', statements: [{ sql: 'select ?', params }] } } },
  faults: [crash, slow, split],
});
