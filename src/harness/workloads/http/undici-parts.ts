// HTTP/1.1 needs only two small modules of undici. Its index loads a hundred more, so only HTTP/2 loads that.

import { createRequire } from 'node:module';
import type * as Undici from 'undici';
import { onDemand } from '../../../runtime/on-demand.ts';

const require = createRequire(import.meta.url);

export const errors = require('undici/lib/core/errors.js') as typeof Undici.errors;
export const createConnector = require('undici/lib/core/connect.js') as typeof Undici.buildConnector;
export const loadUndici = onDemand<typeof Undici>('undici');
