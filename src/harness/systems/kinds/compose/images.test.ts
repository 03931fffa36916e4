import { expect, test } from 'vitest';
import { runCompose } from './compose-program.ts';
import { BuiltImages } from './images.ts';

test.for([
  ['log', 'Step 2/9 : RUN make\n ---> Using cache', 'step 2 of 9'],
  ['error', '#1 [internal] load .dockerignore\n#7 [2/9] RUN make\n#7 0.3 [1/4] Resolving\n#7 [2/9] RUN make', 'step 2 of 9'],
  ['log', '#7 [web assets  2/12] RUN make', 'step 2 of 12 in web assets'],
])('the progress of a build has the step of the Dockerfile: %#', async ([method, output, step]) => {
  const command = [process.execPath, '-e', `console.${method}(${JSON.stringify(output)})`] as const;
  const project = {
    engine: { container: { dockerode: { listImages: async () => [] } } },
    write: async () => {},
    runStep: (_, onLine) => runCompose(command, { cwd: '.' }, { onLine }),
  };
  const steps: string[] = [];
  await new BuiltImages(project).build({ services: { web: { build: {} } } }, [['web']], (each) => steps.push(each));
  expect(steps).toEqual(['building web', `building web: ${step}`]);
});
