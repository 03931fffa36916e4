// Lets programs of earlier releases call a service's functions with a member that they wrote by hand.

import type { Released } from '../../result/options/released.ts';

/** Fields of a member that earlier releases did not have. */
type Added = 'endpoints' | 'host' | 'onStop';

/** `Service`, whose functions get the full type of a member, and can be called with one that lacks what was added. */
export type CallableService<Service> = { [Each in keyof Service]: Callable<Service[Each]> };

// Inside the function, `Key` is 'full'. A call cannot infer it, so it is `any` there, which selects the index signature.
type Callable<Value> = Value extends (member: infer Full) => infer Result
  ? // oxlint-disable-next-line typescript/no-explicit-any, typescript/no-unnecessary-type-parameters -- see above.
    <Key extends 'full' = any>(member: { full: Full; [other: string]: Full | Released<Full, keyof Full & Added> }[Key]) => Result
  : Value;
