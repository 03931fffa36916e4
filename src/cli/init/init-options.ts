// The flags of `windtunnel init`.

import { firstGiven, type Invocation, optionNames, type OptionSpecs } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { INPUT_OPTIONS, SIZE_OPTIONS } from '../inputs/input-options.ts';

/** The flags that only `init` has. */
const OWN_OPTIONS = {
  example: { description: 'copy the example whose name follows to examples/NAME; without a name, list the examples' },
  http: { placeholder: 'URL', description: 'load a running HTTP service' },
  grpc: {
    placeholder: 'HOST:PORT',
    description: 'load a running gRPC service; the method follows: package.Service/Method',
  },
  compose: {
    placeholder: 'FILE',
    multiple: true,
    description: 'start, load and crash the services of a compose file, or of the project in a folder; may be repeated',
  },
  reference: { description: "load on three nodes of Windtunnel's own store, with a crash of their leader" },
  proto: {
    placeholder: 'FILE',
    description: 'with --grpc: the .proto file that describes the method',
    defaultText: 'ask the server, by reflection',
  },
} satisfies OptionSpecs;

export const INIT_OPTIONS = { ...OWN_OPTIONS, ...INPUT_OPTIONS, ...SIZE_OPTIONS };

export type InitInvocation = Invocation<typeof INIT_OPTIONS>;

/** Refuses the flags that a template would ignore. @param form the flag that chose the template @throws UsageError */
export function refuseOtherFlags(invocation: InitInvocation, form: string | undefined, allowed: readonly string[] = []): void {
  const others = optionNames(INIT_OPTIONS).filter((name) => ![form, ...allowed, 'env', 'env-file'].includes(name));
  const other = firstGiven(invocation, others);
  if (other === undefined) return;
  if (form !== undefined && (other in OWN_OPTIONS || other === 'har' || other === 'openapi'))
    throw new UsageError(`init takes --${form} or --${other}, not both`);
  throw new UsageError(
    `--${other} requires a system and a load, as in: npx --no-install windtunnel init compose.yaml --url /orders`,
  );
}
