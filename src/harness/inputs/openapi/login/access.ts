// Decides where each credential of a flow comes from: the user's headers, a variable, or a login.

import { attempt } from '../../../../runtime/attempt.ts';
import type { OpenApiChoices } from '../../inputs.ts';
import { type AvailableCredentials, chooseCredentials, type Credential } from '../credentials.ts';
import type { FlowAccess } from '../flow-source.ts';
import type { ApiOperation } from '../operations.ts';
import type { Api, FlowStep } from '../steps.ts';
import { planLogin, writeLogin } from './login-source.ts';

export interface AccessOptions extends OpenApiChoices {
  /** Names of the headers that the user sends with every request. The flow asks for no credential that is among them. */
  readonly headerNames?: readonly string[];
  /** The variables that are set decide between the document's ways to log in. Default: those of this process. */
  readonly environment?: NodeJS.ProcessEnv;
}

export interface AccessPlan extends AvailableCredentials {
  readonly loginOperation: ApiOperation | undefined;
  readonly isSecured: (operation: ApiOperation) => boolean;
  readonly write: (steps: readonly FlowStep[]) => FlowAccess & { readonly sendsCredentials: boolean };
}

/** @throws UsageError */
export function planAccess(api: Api, options: AccessOptions): AccessPlan {
  const { environment = process.env } = options;
  const loginPlan = planLogin(api, options, environment);
  const headerNames = new Set(options.headerNames?.map((name) => name.toLowerCase()));
  const areSet = (names: readonly string[]) => names.every((name) => environment[name]);
  const isGiven = ({ place, field }: Credential) => place !== 'query' && headerNames.has(place === 'cookie' ? place : field[0]);
  const isAvailable = (each: Credential) => isGiven(each) || areSet(each.variables);
  const available = { hasLogin: loginPlan !== undefined, isAvailable };
  return {
    ...available,
    loginOperation: loginPlan?.endpoint.operation,
    isSecured: (operation) => attempt(() => chooseCredentials(api.document, api.schemas, operation, available))?.length !== 0,
    write(steps) {
      const credentials = steps.flatMap((step) => step.credentials);
      const hasAll = credentials.length > 0 ? credentials.every(isAvailable) : headerNames.has('authorization');
      const open = steps.map((step) => ({ ...step, credentials: step.credentials.filter((each) => !isGiven(each)) }));
      const login = loginPlan && (loginPlan.isExplicit || !hasAll) ? writeLogin(loginPlan, open, api.basePath) : undefined;
      const asksForNothing = credentials.length === 0 && !hasAll && loginPlan?.isExplicit !== true;
      return {
        login,
        asksForNothing,
        sendsCredentials:
          !asksForNothing ||
          headerNames.has('cookie') ||
          areSet(['API_AUTHORIZATION']) ||
          (login !== undefined && areSet(login.declared)),
        credentialsOf: (step) => step.credentials.filter((each) => !isGiven(each) && login?.provides(each) !== true),
      };
    },
  };
}
