// The runtimes that get an agent. Go needs none, because its programs serve pprof.

import { jvm } from './jvm/jvm.ts';
import { node } from './node/node.ts';
import { python } from './python/python.ts';
import type { ProfiledRuntime } from './runtime.ts';

export const RUNTIMES: readonly ProfiledRuntime[] = [node, python, jvm];
