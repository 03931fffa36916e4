// Type checkers, linters and their like are no part of what a gate measures, so a new version of one needs no install.

import { programPattern } from './ecosystems.ts';
import { normaliseName, type PythonManifest } from './python-manifests.ts';

const TOOL =
  /^(mypy|(based)?pyright|pyrefly|pyre-check|pytype|ty|ruff|black|isort|yapf|autopep8|(flake8|pylint)(-.+)?|pycodestyle|pyflakes|bandit|codespell|pre-commit|tox|nox|twine|types-.+|.+-stubs)$/;

/** Matches the package of a requirement, or of an entry of pyproject.toml or a lock file. */
const PACKAGE = /^\[?["']?(\w[\w.-]*)/;
/** Matches an entry that assigns a list, or begins with a string. It may have several requirements. */
const SEVERAL = /^[\w.-]+\s*=\s*\[|^["']/;

/** Returns a manifest without the tools that no measured command names. */
export function withoutUnusedTools({ entries, pins }: PythonManifest, commands: string): PythonManifest {
  const isUnused = (name: string): boolean => TOOL.test(name) && !programPattern(name).test(commands);
  const namesUnused = (text: string): boolean => isUnused(normaliseName(PACKAGE.exec(text)?.[1] ?? ''));
  return {
    entries: entries.flatMap((entry) => {
      if (!SEVERAL.test(entry)) return namesUnused(entry) ? [] : entry;
      const rest = entry.replaceAll(/("[^"]*"|'[^']*'),?\s*/g, (each) => (namesUnused(each) ? '' : each));
      return /^(#|$)/.test(rest) ? [] : rest;
    }),
    pins: new Map([...pins].filter(([name]) => !isUnused(name))),
  };
}
