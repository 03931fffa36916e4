// The script `prepare`: builds dist/ when another project installs this one from a git URL or a
// folder. npm also runs it for `npm ci` in a checkout, which runs its sources and needs no build.
import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';

// npm names the project that it installs for. Other package managers say where they were started.
const project = process.env.npm_config_local_prefix ?? process.env.INIT_CWD;
if (project !== undefined && realpathSync(project) === realpathSync('.')) process.exit(0);

if (process.platform === 'win32') {
  process.stderr.write('windtunnel is built and runs on Linux and macOS. On Windows, install it in WSL 2.\n');
  process.exit(1);
}
process.exit(spawnSync('npm', ['run', 'build'], { stdio: 'inherit' }).status ?? 1);
