// All dashboards, by the name of their file in grafana/dashboards/.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { clients } from './clients.ts';
import { cluster } from './cluster.ts';
import { compare } from './compare.ts';
import { harness } from './harness.ts';
import { home } from './home.ts';
import { overview } from './overview.ts';
import { raft } from './raft.ts';
import { resources } from './resources.ts';
import { runs } from './runs.ts';

export const DASHBOARDS: Readonly<Record<string, Dashboard>> = {
  'runs.json': runs,
  'home.json': home,
  'compare.json': compare,
  'cluster.json': cluster,
  'overview.json': overview,
  'raft.json': raft,
  'resources.json': resources,
  'clients.json': clients,
  'harness.json': harness,
};
