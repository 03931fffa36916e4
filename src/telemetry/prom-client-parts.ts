// The parts of prom-client that every run needs. Its index loads seventy more modules, so only the metrics of a process load that.

import { createRequire } from 'node:module';
import type * as PromClient from 'prom-client';
import { onDemand } from '../runtime/on-demand.ts';

const require = createRequire(import.meta.url);

export const Registry = require('prom-client/lib/registry.js') as typeof PromClient.Registry;
export type Registry = PromClient.Registry;
export const Counter = require('prom-client/lib/counter.js') as typeof PromClient.Counter;
export type Counter = PromClient.Counter;
export const Gauge = require('prom-client/lib/gauge.js') as typeof PromClient.Gauge;
export type Gauge = PromClient.Gauge;
export const loadPromClient = onDemand<typeof PromClient>('prom-client');
