// Types that keep older user code compiling. Code written for earlier releases may call a service's functions with a hand-written
// member object that lacks newer fields.

import type { Released } from '../../options/released.ts';

/** Fields of a member that earlier releases did not have. */
type Added = 'endpoints' | 'host' | 'onStop';

/**
 * `Service`, changed so that its functions also accept a member without the `Added` fields. Inside the functions, the member
 * still has its full type.
 */
export type CallableService<Service> = { [Each in keyof Service]: Callable<Service[Each]> };

// Changes one function of a service. Inside the function, `Key` is 'full', which selects the full member type. At a call, `Key`
// cannot be inferred and is `any`, which selects the index signature and so also accepts the older type.
type Callable<Value> = Value extends (member: infer Full) => infer Result
  ? // oxlint-disable-next-line typescript/no-explicit-any, typescript/no-unnecessary-type-parameters -- see above.
    <Key extends 'full' = any>(member: { full: Full; [other: string]: Full | Released<Full, keyof Full & Added> }[Key]) => Result
  : Value;
