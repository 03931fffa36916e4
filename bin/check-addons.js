// Part of an image's build: fails if the native addons of a package cannot be loaded in the image.
// The argument is JSON, made by src/harness/systems/packaging/native-addons.ts.
import { createRequire, registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const { name, folder, specifiers, addons } = JSON.parse(process.argv[2]);
const parentURL = `${pathToFileURL(folder).href}/package.json`;
registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier, context.parentURL === import.meta.url ? { ...context, parentURL } : context),
});

const dlopen = process.dlopen.bind(process);
const tried = new Set();
process.dlopen = (module, path, ...flags) => {
  tried.add(path);
  return dlopen(module, path, ...flags);
};

for (const specifier of specifiers) {
  // Some files can only be required, such as JSON and addons.
  await import(specifier).catch((error) => problemOf(() => createRequire(parentURL)(specifier)) && refuse(error));
}
// A package that has tried its addon and goes on can do without it. Others load theirs at first use.
for (const paths of addons.filter((each) => !each.some((path) => tried.has(path)))) {
  // A package may bring addons for many platforms. One must fit.
  let problem;
  if (paths.every((path) => (problem = problemOf(() => dlopen({ exports: {} }, path))))) refuse(problem);
}
process.exit(0);

function problemOf(load) {
  try {
    load();
    return undefined;
  } catch (error) {
    return error;
  }
}

function refuse(error) {
  const platform = `${process.platform} ${process.arch} with Node ${process.versions.node}`;
  process.stderr.write(
    `windtunnel: the package ${name} has native code that does not load in the image, which is ${platform}: ` +
      `${error.message.replaceAll(/\s+/g, ' ')}. Install the packages on that platform and build there, ` +
      'or choose a --base-image and --platform like this machine\n',
  );
  process.exit(1);
}
