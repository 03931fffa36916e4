// The HTTP clients need only two small modules of undici. Its index would load a hundred more.

import { createRequire } from 'node:module';
import type * as Undici from 'undici';

const require = createRequire(import.meta.url);

export const errors = require('undici/lib/core/errors.js') as typeof Undici.errors;
export const createConnector = require('undici/lib/core/connect.js') as typeof Undici.buildConnector;
