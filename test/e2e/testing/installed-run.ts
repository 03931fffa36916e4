// The function `run` of the installed package.

import { createRequire } from 'node:module';
import { installed } from '../../../src/cli/testing/windtunnel.ts';
import type * as RunFunction from '../../../src/harness/run/function/run-function.ts';

export const RUN_MODULE = createRequire(installed().program).resolve('@windtunnel/harness/run');
export const { run, RunError } = (await import(RUN_MODULE)) as typeof RunFunction;
