// Types that earlier releases exported, and whose values users may write by hand, for example to test a function. Properties that
// were added later are optional in these types. A function written inside a scenario gets the full type.

import type { Released } from '../options/released.ts';
import type {
  ComposeMember as FullComposeMember,
  ComposeService as FullComposeService,
} from '../systems/kinds/compose/options.ts';
import type { ContainerService as FullContainerService } from '../systems/kinds/containers/options.ts';
import type { ProcessMember as FullProcessMember, Service as FullService } from '../systems/kinds/processes/options.ts';
import type { CallableService } from '../systems/services/callable-service.ts';
import type { Member as FullMember } from '../systems/services/options.ts';
import type { FlowContext, FunctionWorkload as FullFunctionWorkload } from '../workloads/function/inputs.ts';
import type { GrpcWorkload as FullGrpcWorkload } from '../workloads/grpc/inputs.ts';
import type { HttpWorkload as FullHttpWorkload } from '../workloads/http/inputs.ts';
import type { IterationContext } from '../workloads/inputs.ts';

type OfUsers = 'state' | 'data' | 'files' | 'setup' | 'token';
type OfFlows = 'user' | 'http' | 'grpc' | 'check' | 'count' | 'rate' | 'trend';

/** The type `Workload`, changed so that its function property `Key` can be called with a `Context`. */
type Calling<Workload, Key extends keyof Workload, Context> = {
  [Each in keyof Workload]: Each extends Key ? Taking<Exclude<Workload[Each], undefined>, Context> : Workload[Each];
};
type Taking<Value, Context> = Value extends (context: never) => infer Result ? Method<Context, Result> : Value;
/**
 * A function type declared as a method. TypeScript checks method parameters bivariantly, so a function that takes the full
 * context is assignable to it too.
 */
type Method<Context, Result> = { call(context: Context): Result }['call'];

/** @deprecated Use `IterationContext`, which has the types of all members. */
export type RequestContext = Released<IterationContext, OfUsers>;
/** @deprecated Use `FlowContext`, which has the types of all members. */
export type FunctionContext = Released<FlowContext, OfUsers | OfFlows>;

/** A workload of the kind 'function'. `WorkloadOf<'function'>` has the types of its whole context. */
export type FunctionWorkload = Calling<FullFunctionWorkload, 'run', FunctionContext>;
/** A workload of the kind 'http'. `WorkloadOf<'http'>` has the types of its whole context. */
export type HttpWorkload = Calling<FullHttpWorkload, 'request', RequestContext>;
/** A workload of the kind 'grpc'. `WorkloadOf<'grpc'>` has the types of its whole context. */
export type GrpcWorkload = Calling<FullGrpcWorkload, 'request', RequestContext>;

/** The member that a service's functions receive. */
export type Member = Released<FullMember, 'endpoints' | 'onStop'>;
/** The member that the functions of a `processes` service receive. */
export type ProcessMember = Released<FullProcessMember, 'endpoints' | 'host' | 'onStop'>;
/** The member that the functions of a `compose` service receive. */
export type ComposeMember = Released<FullComposeMember, 'onStop'>;

/** A program of `processes`. */
export type Service = CallableService<FullService>;
/** A container of `containers`. */
export type ContainerService = CallableService<FullContainerService>;
/** A service of `compose`. */
export type ComposeService = CallableService<FullComposeService>;
