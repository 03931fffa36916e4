const PREFIX_BYTES = 5;

export function isGrpcContent(contentType: string): boolean {
  return /^application\/grpc(?:$|[+;])/.test(contentType);
}

/** Counts the messages in one direction of a gRPC call. Each begins with a flag and four bytes of length. */
export class GrpcMessageCounter {
  count = 0;
  #prefixBytes = 0;
  #missingBytes = 0;

  read(bytes: Buffer, start: number, end: number): void {
    for (let at = start; at < end;) {
      if (this.#prefixBytes === PREFIX_BYTES) {
        const skipped = Math.min(this.#missingBytes, end - at);
        at += skipped;
        this.#missingBytes -= skipped;
        if (this.#missingBytes === 0) this.#prefixBytes = 0;
        continue;
      }
      if (this.#prefixBytes++ === 0) this.count++;
      else this.#missingBytes = 256 * this.#missingBytes + (bytes[at] as number);
      at++;
    }
  }
}
