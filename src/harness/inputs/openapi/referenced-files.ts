// Reads the files that a document refers to, and makes them a part of it. Only files in and below its folder are read, because
// their examples are sent to a server.

import { realpath, stat } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import {
  asObject,
  createBudget,
  type DocumentHeaders,
  type JsonObject,
  parseData,
  parseDocumentUrl,
  readText,
} from './document.ts';

const MAX_FILES = 10_000;
const OUTSIDE = "it is outside the document's folder; move it into that folder, or bundle the document into one file";
/** The field of the document that gets the files, by their paths from its folder. */
export const FILES_FIELD = 'x-windtunnel-files';

export interface UnreadFile {
  readonly file: string;
  readonly reason: string;
}

/**
 * Rewrites the references of `document` in place. A reference to a file that was not read stays as it is.
 * @param place the path or HTTP URL of the document
 */
export async function addReferencedFiles(
  document: JsonObject,
  place: string,
  headers?: DocumentHeaders,
): Promise<{ document: JsonObject; unread: UnreadFile[] }> {
  const root = parseDocumentUrl(place) ?? pathToFileURL(await realpath(place).catch(() => place));
  const folder = new URL('.', root).href;
  const files = new Map<string, unknown>();
  const unread = new Map<string, UnreadFile>();
  const queue = [{ url: root, content: document as unknown }];
  const budget = createBudget();

  const read = async (url: URL): Promise<unknown> => {
    if (!url.href.startsWith(folder) || /%2f|%5c/i.test(url.href.slice(folder.length))) throw new Error(OUTSIDE);
    if (files.size + unread.size >= MAX_FILES)
      throw new Error(`the document refers to more than ${formatCount(MAX_FILES)} files; bundle it into one file`);
    const content = parseData(
      await readText(url.protocol === 'file:' ? await locateFile(url, root) : url, budget, headers),
      budget,
    );
    if (typeof content !== 'object' || content === null)
      throw new Error('it has no JSON or YAML object; correct the file, or the $ref that names it');
    queue.push({ url, content });
    return content;
  };

  for (const { url: base, content } of queue)
    for (const [owner, key] of listReferences(content)) {
      const [file = '', fragment = ''] = String(owner[key]).split('#');
      const pointer = fragment.replace(/^(?=[^/])/, '/').replace(/^\/$/, '');
      const url = URL.parse(file, base);
      if (url === null || unread.has(url.href)) continue;
      // Parts that were cut out of a document often keep its references.
      const meansRoot =
        file === '' && /^\/(components|definitions)\//.test(pointer) && !((pointer.split('/')[1] ?? '') in asObject(content));
      const name = url.href.slice(folder.length);
      try {
        if (meansRoot || url.href === root.href.replace(/#.*/, '')) owner[key] = `#${pointer}`;
        else {
          if (!url.href.startsWith(folder) || !files.has(name)) files.set(name, await read(url));
          owner[key] = `#/${FILES_FIELD}/${encodeURIComponent(name.replaceAll('~', '~0'))}${pointer}`;
        }
      } catch (error) {
        const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
        unread.set(url.href, {
          file,
          reason: isMissing ? 'it does not exist; correct the $ref that names it' : errorMessage(error),
        });
      }
    }
  return { document: { ...document, [FILES_FIELD]: Object.fromEntries(files) }, unread: [...unread.values()] };
}

/** Follows symbolic links, which may lead out of the folder. */
async function locateFile(url: URL, root: URL): Promise<string> {
  const path = await realpath(url);
  if (!path.startsWith(join(dirname(fileURLToPath(root)), sep))) throw new Error(OUTSIDE);
  if (!(await stat(path)).isFile()) throw new Error('it is not a file; correct the $ref that names it');
  return path;
}

/** Returns each object and key that holds a reference. An object that YAML aliases repeat is listed once. */
function listReferences(content: unknown): [Record<string, unknown>, string][] {
  const found: [Record<string, unknown>, string][] = [];
  const seen = new Set<unknown>();
  const visit = (value: unknown, name: string, parent: string): void => {
    if (typeof value !== 'object' || value === null || seen.has(value) || /^x-code-?samples$/i.test(name)) return;
    seen.add(value);
    const isMapping = parent === 'discriminator' && name === 'mapping';
    for (const [key, each] of Object.entries(value))
      if (typeof each !== 'string') visit(each, key, name);
      else if (key === '$ref' || (isMapping && /[#/]|\.(json|ya?ml)$/.test(each)))
        found.push([value as Record<string, unknown>, key]);
  };
  visit(content, '', '');
  return found;
}
