// The flags that shape a load from an OpenAPI document.

import { flag, grouped, type Invocation, list, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import type { OpenApiChoices } from '../../harness/inputs/inputs.ts';

export const OPENAPI_OPTIONS = grouped('OpenAPI', {
  include: {
    multiple: true,
    placeholder: 'PATTERN',
    description: "call only these operations: a tag, a method, a path or 'GET /notes*'; may be repeated",
  },
  exclude: { multiple: true, placeholder: 'PATTERN', description: 'never call these operations; may be repeated' },
  param: { multiple: true, placeholder: 'NAME=VALUE', description: 'value of a parameter or body field; may be repeated' },
  login: {
    placeholder: 'PATH',
    description: 'operation that logs in with API_USER and API_PASSWORD',
    defaultText: 'found in the document',
  },
  register: { placeholder: 'PATH', description: 'operation that creates the account first' },
  writes: { description: 'also write to a system that the run did not start, or that can reach servers outside the run' },
});

/** @throws UsageError */
export function readOpenApiOptions(invocation: Invocation<typeof OPENAPI_OPTIONS>): OpenApiChoices {
  const params = list(invocation, 'param').map((assignment) => {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(assignment) ?? [];
    if (name === undefined) throw new UsageError('--param takes NAME=VALUE, such as --param owner=ada');
    return [name, value] as const;
  });
  return {
    include: list(invocation, 'include'),
    exclude: list(invocation, 'exclude'),
    params: new Map(params),
    login: text(invocation, 'login'),
    register: text(invocation, 'register'),
    writes: flag(invocation, 'writes'),
  };
}
