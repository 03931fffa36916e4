// The location of a member that already runs. Public types import this file, so it must not import an optional package.

export interface FoundPlace {
  readonly name: string;
  readonly service: string;
  /** host:port. Empty for a container without a mapped port. */
  readonly address: string;
  /** The member's process or container. Undefined if the member cannot be killed and paused. */
  readonly control?: MemberControl | undefined;
}

/** Returns 'api' for the only member of that service, and otherwise 'api-1', 'api-2' and so on. @param at counts from 0 */
export function memberName(service: string, at: number, members: number): string {
  return members === 1 ? service : `${service}-${at + 1}`;
}

export type MemberControl =
  | {
      readonly kind: 'process';
      /** A process id, or the path of a file that holds one. */ readonly process: number | string;
      readonly start?: readonly string[] | undefined;
    }
  | { readonly kind: 'container'; /** Name or ID of the container. */ readonly container: string };
