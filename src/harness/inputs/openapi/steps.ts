// The types of a planned flow.

import type { Field } from '../source/literals.ts';
import type { Credential } from './credentials.ts';
import type { JsonObject } from './document.ts';
import type { GivenValues } from './given-values.ts';
import type { VariableNames } from './names.ts';
import type { ApiOperation } from './operations.ts';
import type { Routes } from './routes.ts';
import type { Scalars } from './scalars.ts';
import type { Schemas } from './schemas.ts';

export const PHASES = ['Create', 'Read', 'Update', 'Delete'] as const;

/** One request of the flow. */
export interface FlowStep {
  readonly operation: ApiOperation;
  readonly phase: (typeof PHASES)[number];
  readonly isCreator: boolean;
  /** The step whose object this one deletes. */
  readonly deletes: FlowStep | undefined;
  /** The source of each path parameter, in the order of the path. */
  readonly pathValues: readonly string[];
  /** The step whose response has the last path parameter, unless the choice of its field is a guess. */
  readonly idSource: FlowStep | undefined;
  readonly query: readonly Field[];
  readonly headers: readonly Field[];
  /** The source of each 'name=value'. */
  readonly cookies: readonly string[];
  readonly body: Field | undefined;
  readonly credentials: readonly Credential[];
  /** The steps that must have succeeded, directly or indirectly. */
  readonly needs: ReadonlySet<FlowStep>;
  readonly chosenId: ChosenId | undefined;
  readonly lookup: IdLookup | undefined;
  /** The step whose object this one updates. */
  readonly updates: FlowStep | undefined;
  /** Filled in when later steps use the result. */
  readonly result: StepResult;
}

/** A constant with the id that the flow chooses for a new object. */
export interface ChosenId {
  readonly variable: string;
  readonly source: string;
}

/** The request that finds a new object in its list. */
export interface IdLookup {
  readonly marker: ChosenId;
  readonly list: FlowStep;
  /** The source that reads the id from `list`. */
  readonly idSource: string;
}

/** A document, and the means to write values for it. */
export interface Api {
  readonly document: JsonObject;
  /** The URL that the document came from. */
  readonly source: URL | undefined;
  readonly basePath: string;
  readonly operations: readonly ApiOperation[];
  readonly schemas: Schemas;
  readonly scalars: Scalars;
  readonly given: GivenValues;
  /** Whether the account of the login exists only for the run, so that its profile may be changed. */
  readonly ownsAccount: boolean;
}

/** Changes to a request that the server has refused. It also loses its optional examples, which may name missing objects. */
export interface RequestRepair {
  /** Normalized words of the server's error messages. An optional field with such a name is sent. */
  readonly demanded: readonly string[];
}

/** The state that the parts of the planner share. */
export interface PlanContext extends Api {
  /** See `PlanOptions`. */
  readonly repairs: ReadonlyMap<string, RequestRepair>;
  /** The nouns of the objects that other parts of the flow create and delete. */
  readonly deletedNouns: ReadonlySet<string>;
  readonly routes: Routes;
  readonly names: VariableNames;
  /** Plans an operation once. Returns undefined if it is left out, or is being planned. */
  readonly plan: (operation: ApiOperation | undefined) => FlowStep | undefined;
}

export interface StepResult {
  variable?: string;
  /** The source that reads each value from `reply`, by the name under which it is kept. */
  readonly fields: Map<string, string>;
  /** For a list: the source that reads its first item from `reply`. */
  firstItem?: string;
}

/** A value for a parameter. */
export interface IdBinding {
  /** Returns its source. The call makes the step keep the value. */
  readonly use: () => string;
  readonly step?: FlowStep;
  /** Whether the value certainly names an object that the flow created. */
  readonly isOwned: boolean;
  /** Whether the response of `step` has the value under the parameter's name, or the document links the two. Default false. */
  readonly isExact?: boolean;
}
