// Part of the script `build`: copies the files that the sources read, and that tsc leaves behind.
import { cpSync, globSync } from 'node:fs';
import { join } from 'node:path';

for (const file of globSync([
  'src/**/*.{proto,css,cjs,py,jar}',
  'dashboards/grafana/**/*.{json,yaml}',
  'dashboards/prometheus/prometheus.yml',
])) {
  if (!/\/(testing|testdata)\//.test(file)) cpSync(file, join('dist', file));
}
