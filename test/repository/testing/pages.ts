// Reads the project's Markdown: its code blocks, command lines, links and anchors.

import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '../../..');

export const PAGES: readonly string[] = globSync(['*.md', 'docs/**/*.md', 'examples/*.md', 'examples/*/*.md'], {
  cwd: ROOT,
}).sort();

export const readRepositoryFile = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

export interface Block {
  /** The page or source file, and the line of the opening fence: 'README.md:12'. */
  readonly place: string;
  readonly file: string;
  readonly language: string;
  /** Words after the language, such as 'fragment' or 'run'. */
  readonly marks: readonly string[];
  /** From the mark 'file=NAME': the name under which the reader saves the block. */
  readonly name: string | undefined;
  readonly text: string;
}

const FENCED = /^( *)```(.*)\n([^]*?)^\1```$/gm;

/** Fenced blocks of a page, or of the doc comments of a source file. */
export function blocksOf(file: string): Block[] {
  return parseBlocks(file, readRepositoryFile(file));
}

/** Like `blocksOf`, for a file whose content is at hand. */
export function parseBlocks(file: string, content: string): Block[] {
  const page = file.endsWith('.md') ? content : content.replaceAll(/^ *\*(?: |$)/gm, '');
  return [...page.matchAll(FENCED)].map(({ 2: info = '', 3: text = '', index }) => {
    const [language = '', ...marks] = info.split(' ');
    const name = marks.find((mark) => mark.startsWith('file='))?.slice('file='.length);
    return { place: `${file}:${page.slice(0, index).split('\n').length}`, file, language, marks, name, text };
  });
}

/** Whether a block is TypeScript that compiles alone. */
export function isModule({ language, marks }: Block): boolean {
  return language === 'ts' && !marks.includes('fragment');
}

export function isScenario(block: Block): boolean {
  return isModule(block) && block.text.includes('export default defineScenario(');
}

/** Whether the page tells its reader to save the block as a file. */
export function isSavedFile(block: Block): block is Block & { readonly name: string } {
  return block.name !== undefined && block.language !== 'diff';
}

/** Returns the lines that a block promises to print. */
export function printsOf({ text }: Block): string[] {
  return [...text.matchAll(/\/\/ prints: (.*)/g)].map(([, line = '']) => line);
}

const proseOf = (file: string): string => readRepositoryFile(file).replaceAll(FENCED, '');

/** Relative links, with their anchors. */
export function linksOf(file: string): string[] {
  const prose = proseOf(file).replaceAll(/`[^`\n]*`/g, '');
  return [...prose.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) => link);
}

/** The anchors that GitHub gives to headings. A repeated one gets '-1', '-2' and so on. */
export function anchorsOf(file: string): string[] {
  const slugs = [...proseOf(file).matchAll(/^#+ (.+)/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
  return slugs.map((slug, at) => {
    const earlier = slugs.slice(0, at).filter((other) => other === slug).length;
    return earlier === 0 ? slug : `${slug}-${earlier}`;
  });
}

/** The arguments of each `windtunnel` command in a text, up to a comment or an operator of the shell. */
export function commandsIn(text: string): string[][] {
  const lines = text
    .replaceAll('\\\n', ' ')
    .matchAll(
      /(?:npx --no-install |`|[|&] |\$\(|^(?:\$ )?(?:\w+=\S+ )*)windtunnel (?!.*\[options\])([a-z-](?:'[^'\n]*'|"[^"\n]*"|[^`)\n])*)/gm,
    );
  return [...lines].map(([, line = '']) => {
    const args = [...(line.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? [])];
    const end = args.findIndex((arg) => /^(#|\||&|>|2>)/.test(arg));
    return args.slice(0, end < 0 ? undefined : end).map((arg) => arg.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  });
}
