// Counts the responses of one load by request name and HTTP status, whether the status was expected or not.

import type { NetworkResult } from '../../../result/schema.ts';

type StatusCount = NonNullable<NetworkResult['statuses']>[number];

export class StatusCounts {
  /** The caller limits the names, and a status has three digits. */
  readonly #names = new Map<string, StatusCount[]>();

  /** @param status undefined for a request without an HTTP response */
  add(name: string, status: number | undefined, isOk: boolean, bytesReceived = 0): void {
    const counts = this.#find(name, status);
    if (isOk) counts.ok++;
    else counts.failed++;
    if (isOk && bytesReceived > 0) counts.okBytes = (counts.okBytes ?? 0) + bytesReceived;
  }

  get hasStatus(): boolean {
    return [...this.#names.values()].flat().some(({ status }) => status !== undefined);
  }

  /**
   * Returns the field `statuses`, unless no request had an HTTP response.
   * @param isBesideHttp whether any load had one. The totals of all loads then need a load whose requests all failed
   */
  result(isBesideHttp: boolean): Pick<NetworkResult, 'statuses'> {
    const statuses = [...this.#names.values()].flat().map((counts) => ({ ...counts }));
    return this.hasStatus || (isBesideHttp && statuses.every(({ ok }) => ok === 0)) ? { statuses } : {};
  }

  #find(name: string, status: number | undefined): StatusCount {
    let all = this.#names.get(name);
    if (all === undefined) this.#names.set(name, (all = []));
    for (const counts of all) if (counts.status === status) return counts;
    const added = { name, ...(status !== undefined && { status }), ok: 0, failed: 0 };
    all.push(added);
    return added;
  }
}
