// The image in which tests run programs: the base of the Dockerfile, or WINDTUNNEL_BASE_IMAGE.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ImageName } from 'testcontainers';
import { dockerEngine } from '../docker/docker-engine.ts';

const DOCKERFILE = join(import.meta.dirname, '../../../../Dockerfile');

/** `problem` says why the image cannot be used. */
export async function baseImage(): Promise<{ readonly name: string; readonly problem: string | undefined }> {
  const [, base = ''] = /^ARG BASE_IMAGE=(.*)$/m.exec(readFileSync(DOCKERFILE, 'utf8')) ?? [];
  const name = process.env['WINDTUNNEL_BASE_IMAGE'] ?? base;
  const engine = await dockerEngine().catch(() => undefined);
  if (engine === undefined) return { name, problem: 'no Docker engine responds' };
  const isThere = await engine.image.exists(ImageName.fromString(name));
  return { name, problem: isThere ? undefined : `there is no image ${name}; .ci/base-image makes it` };
}
