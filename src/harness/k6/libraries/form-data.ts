// A local equivalent of the library formdata, written from its documentation.

import { randomUUID } from 'node:crypto';
import type { FormPart } from '../../workloads/http/multipart.ts';
import type { Exports } from '../loading/instances.ts';
import { toArrayBuffer, toBuffer } from '../modules/bytes.ts';
import { type FileData, joinParts } from '../modules/http/body.ts';

class ScriptFormData {
  /** A script may read the boundary before it adds the parts, so it cannot depend on them. */
  readonly boundary = `windtunnel-${randomUUID()}`;
  readonly #parts: FormPart<Buffer>[] = [];

  /** @param value text, the result of `http.file`, or an object like it */
  append(name: string, value: unknown): void {
    const {
      data,
      filename,
      content_type: type,
    } = (typeof value === 'object' && value !== null ? value : { data: String(value) }) as Partial<FileData>;
    this.#parts.push({ name, filename, type, content: toBuffer(data, `the field '${name}'`) });
  }

  body(): ArrayBuffer {
    return toArrayBuffer(joinParts(this.#parts, this.boundary).bytes);
  }
}

export function formData(): Exports {
  return { FormData: ScriptFormData };
}
