// The ecosystems whose packages a commit can change, and how to tell from a command whether it gets the commit's own.

export interface Ecosystem {
  readonly name: string;
  /** Matches the paths of manifests and lock files. */
  readonly files: RegExp;
  /** Matches commands that run code of the ecosystem. */
  readonly runs: RegExp;
  /** Matches commands that read the manifests whenever they run, and so use the right packages or fail. */
  readonly resolves: RegExp;
  /** A folder beside the manifest in which a project may commit its packages. */
  readonly vendorFolder?: string;
}

/** Matches any of the alternatives as a whole program name, with or without a path. */
export function programPattern(alternatives: string): RegExp {
  return new RegExp(String.raw`(?<![\w.-])(?:${alternatives})(?![\w./:-])`);
}

function ecosystem(name: string, files: string, resolves: string, runs = resolves): Ecosystem {
  return {
    name,
    files: new RegExp(`(?:^|/)(?:${files})$`),
    runs: programPattern(`${runs}|${resolves}`),
    resolves: programPattern(resolves),
  };
}

const { raw } = String;
const RUNS_PYTHON = raw`(?:python|pypy|pip)[\d.]*|[\w-]+\.py|pytest|uv|poetry|pipenv|pdm|[gh]\w+corn|uvicorn|uwsgi|flask|fastapi|celery`;

export const PYTHON: Ecosystem = ecosystem(
  'Python',
  raw`[^/]*(?:requirements|constraints)[^/]*\.(?:txt|lock)|requirements/.*\.txt|pyproject\.toml|setup\.(?:py|cfg)|Pipfile|(?:Pipfile|uv|poetry|pdm)\.lock|pylock\.(?:\w+\.)?toml`,
  'tox|nox|hatch|pixi run',
  RUNS_PYTHON,
);

export const ECOSYSTEMS: readonly Ecosystem[] = [
  PYTHON,
  ecosystem('conda', raw`(?:environment|conda-lock)\.ya?ml|pixi\.(?:toml|lock)`, 'pixi run', raw`conda|\w*mamba|${RUNS_PYTHON}`),
  ecosystem('Go', raw`go\.(?:mod|sum|work)`, raw`(?:go|GO) (?:-C \S+ )?(?:test|run|build|install|tool)|gotestsum`),
  ecosystem('Rust', raw`Cargo\.(?:toml|lock)`, 'cargo|maturin'),
  ecosystem(
    'the JVM',
    raw`pom\.xml|build\.(?:gradle(?:\.kts)?|sbt)|gradle\.lockfile|libs\.versions\.toml|deps\.edn|project\.clj`,
    'mvn[wd]?|gradlew?|sbt|lein|clojure',
    'java',
  ),
  ecosystem(
    '.NET',
    raw`[^/]+\.[cf]sproj|packages\.lock\.json|Directory\.Packages\.props`,
    'dotnet (?:run|test|build|publish)',
    'dotnet',
  ),
  ecosystem('Ruby', raw`Gemfile(?:\.lock)?|gems\.locked`, 'bundle|rails|bundler/setup', 'ruby|gem|puma|rackup|rake'),
  { ...ecosystem('PHP', raw`composer\.(?:json|lock)`, 'composer install', raw`php[\w.-]*|composer`), vendorFolder: 'vendor' },
  ecosystem('Elixir or Erlang', raw`(?:mix|rebar)\.lock`, 'mix|rebar3', 'elixir|erl'),
  ecosystem(
    'C or C++',
    raw`conanfile\.(?:txt|py)|conan\.lock|vcpkg\.json`,
    raw`conan|vcpkg(?:\.cmake)?`,
    'cmake|meson|gcc|clang',
  ),
  ecosystem('Swift', raw`Package\.(?:swift|resolved)`, 'swift'),
  ecosystem('Dart', raw`pubspec\.(?:yaml|lock)`, 'dart|flutter'),
  ecosystem('Haskell', raw`cabal\.project\.freeze|stack\.yaml(?:\.lock)?`, 'cabal|stack'),
  ecosystem('Julia', raw`Manifest\.toml`, 'julia --project(?:=@?.)?', 'julia'),
  ecosystem('Perl', raw`cpanfile(?:\.snapshot)?`, 'carton', 'perl|cpanm|plackup'),
];

/** The gate always gives each side its own npm packages, so JavaScript needs no entry above. */
const RUNS_JAVASCRIPT = programPattern('node|np[mx]|pnpm|yarn|bun|deno|tsx');

/** Whether a command may run code of an ecosystem. A command whose language is unknown may run any. */
export function mayRun(command: string, { runs }: Pick<Ecosystem, 'runs'>): boolean {
  return runs.test(command) || !(RUNS_JAVASCRIPT.test(command) || ECOSYSTEMS.some((other) => other.runs.test(command)));
}

export function mayRunJavaScript(command: string): boolean {
  return mayRun(command, { runs: RUNS_JAVASCRIPT }) || command.includes('node_modules');
}
