// A local equivalent of the library k6chaijs, written from its documentation. The assertions are those of Chai, and each is also a
// check.

import { createRequire } from 'node:module';
import { known } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { scriptConsole } from '../console.ts';
import type { Exports } from '../loading/instances.ts';
import { OwnPrototypes } from '../loading/own-prototypes.ts';
import { runGroup } from '../modules/core.ts';
import { chain } from '../rewriting/waiting.ts';
import type { ScriptUser } from '../user.ts';
import { SAMPLE_PREFIX } from '../valid-script.ts';

type Template = string | (() => string) | undefined;
type AssertArguments = [holds: unknown, message: Template, negatedMessage: Template, expected?: unknown, actual?: unknown];
type Listener = (assertion: Assertion, args: AssertArguments) => void;

interface Assertion {
  assert: (this: Assertion, ...args: AssertArguments) => void;
}

/** The parts of Chai's interface for plugins that this file uses. */
interface Chai {
  readonly Assertion: { readonly prototype: Assertion; addMethod(name: string, method: (this: Assertion) => void): void };
  readonly AssertionError: new () => Error;
  readonly util: {
    flag(assertion: Assertion, name: string, value?: unknown): unknown;
    getActual(assertion: Assertion, args: AssertArguments): unknown;
    test(assertion: Assertion, args: AssertArguments): unknown;
    inspect(value: unknown): string;
  };
}

/** All users share Chai, so an assertion goes to the listener of the user that is running. */
const listeners = new WeakMap<OwnPrototypes, Listener>();
/** Files that import different versions of the library share its configuration. */
const modules = new WeakMap<ScriptUser, Exports>();

let extended: Chai | undefined;

function loadChai(): Chai {
  if (extended !== undefined) return extended;
  const loaded = createRequire(import.meta.url)('chai') as Chai;
  const { Assertion, util } = loaded;
  const { assert } = Assertion.prototype;
  Assertion.prototype.assert = function (...args) {
    const { current } = OwnPrototypes;
    if (current !== undefined) listeners.get(current)?.(this, args);
    assert.apply(this, args);
  };
  Assertion.addMethod('validJsonBody', function () {
    const response = util.flag(this, 'object') as { json(): unknown };
    this.assert(attempt(() => response.json()) !== undefined, 'has valid json body', 'has no valid json body');
  });
  OwnPrototypes.watch(Assertion.prototype);
  return (extended = loaded);
}

export function chai(user: ScriptUser): Exports {
  const exports = modules.get(user) ?? createModule(user);
  modules.set(user, exports);
  return exports;
}

function createModule(user: ScriptUser): Exports {
  const { AssertionError, util } = loadChai();
  const config = {
    truncateMsgThreshold: 300,
    truncateVariableThreshold: 100,
    aggregateChecks: true,
    logFailures: false,
    exitOnError: false,
  };
  /** Whether an assertion has just failed, so that its error is already counted as a check. */
  let hasFailed = false;

  const nameCheck = (assertion: Assertion, args: AssertArguments, isAggregated: boolean): string => {
    const show = (value: unknown): string => fit(util.inspect(value), config.truncateVariableThreshold);
    const template = util.flag(assertion, 'negate') ? args[2] : args[1];
    const subject = util.flag(assertion, 'message') as string | undefined;
    const name = (typeof template === 'function' ? template() : (template ?? '')).replaceAll(
      /#\{(this|act|exp)\}/g,
      (_, part) => {
        if (part === 'exp') return show(args[3]);
        if (part === 'act') return isAggregated ? '${actual}' : show(util.getActual(assertion, args));
        return isAggregated ? (subject ?? '${this}') : show(util.flag(assertion, 'object'));
      },
    );
    return fit(isAggregated || subject === undefined ? name : `${subject}: ${name}`, config.truncateMsgThreshold);
  };
  const listener: Listener = (assertion, args) => {
    hasFailed = !user.recordCheck(
      nameCheck(assertion, args, config.aggregateChecks),
      Boolean(util.test(assertion, args)),
      undefined,
    );
    if (hasFailed && config.logFailures) scriptConsole(user.script)['warn']?.(nameCheck(assertion, args, false));
    if (hasFailed && config.exitOnError)
      throw user.stop(SAMPLE_PREFIX.abort, `exitOnError of k6chaijs has aborted the test: ${nameCheck(assertion, args, false)}`);
  };
  const countError = (error: unknown): boolean => {
    if (user.hasEnded) throw error;
    if (!(hasFailed && error instanceof AssertionError))
      user.recordCheck(fit(`Exception raised "${errorMessage(error)}"`, config.truncateMsgThreshold), false, undefined);
    return (hasFailed = false);
  };
  listeners.set(known(user.prototypes, 'a script with k6chaijs has prototypes of its own'), listener);
  const exports: Exports = {
    ...loadChai(),
    config,
    use(plugin: (chai: Exports, util: Chai['util']) => void) {
      user.requireInit('chai.use');
      plugin(exports, util);
      return exports;
    },
    describe: (name: unknown, body: () => unknown) => runGroup(user, String(name), () => chain(body, () => true, countError)),
  };
  return Object.assign(exports, { chai: exports, default: exports });
}
