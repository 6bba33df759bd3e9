import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { boot, type Hardware, POOL_DISKS } from '../qemu.ts';
import { checkHost, PATH, privateApt } from './host.ts';

const USUAL_CACHE = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'bascule', 'node');
const CACHE = resolve(process.env['BASCULE_NODE_CACHE'] ?? USUAL_CACHE);
const DISK_BYTES = 8 * 1024 ** 3;

const recipe = (name: string): string => join(import.meta.dirname, `${name}.sh`);

/** Builds what the cache lacks of the machine. */
export async function build(): Promise<Hardware> {
  checkHost();
  const apt = privateApt(join(CACHE, 'apt'));
  removeInterrupted();
  const env = { APT_CONFIG: apt.config };
  const versions = [apt.kernel, apt.zfs];

  const zfs = await stage('zfs', versions, (folder) => run(['bash', recipe('zfs'), apt.kernel], folder, env));
  const packages = await stage('packages', versions, (folder) =>
    run(['bash', recipe('packages'), apt.kernel, apt.sources], folder, env),
  );
  const system = await stage('system', [basename(packages), basename(zfs)], (folder) =>
    run(['fakeroot', 'bash', recipe('system'), apt.kernel, packages, zfs], folder),
  );
  const pools = await stage('pools', [basename(packages), ...POOL_DISKS], (folder) =>
    makePools({ system, pools: folder, template: join(packages, 'container.tar') }),
  );
  return { system, pools };
}

/** The folder of a stage, named by its recipe and inputs. It gets that name only when it is whole. */
async function stage(name: string, inputs: readonly string[], make: (folder: string) => Promise<void>) {
  const hash = createHash('sha256')
    .update(readFileSync(recipe(name)))
    .update(inputs.join('\n'))
    .digest('hex');
  const folder = join(CACHE, `${name}-${hash.slice(0, 12)}`);
  if (existsSync(folder)) return folder;

  const partial = `${folder}.partial-${process.pid}`;
  console.log(`Building the test node's stage "${name}" in ${partial}`);
  mkdirSync(partial);
  try {
    await make(partial);
    if (!existsSync(folder)) renameSync(partial, folder);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return folder;
}

/** Removes what builds have left whose process is gone. */
function removeInterrupted(): void {
  for (const name of readdirSync(CACHE)) {
    const pid = /\.partial-(\d+)$/.exec(name)?.[1];
    if (pid && !existsSync(`/proc/${pid}`)) rmSync(join(CACHE, name), { recursive: true, force: true });
  }
}

async function run([program, ...args]: readonly [string, ...string[]], cwd: string, env = {}): Promise<void> {
  const log = join(cwd, 'build.log');
  const output = openSync(log, 'w');
  const child = spawn(program, args, { cwd, env: { ...process.env, PATH, ...env }, stdio: ['ignore', output, output] });
  closeSync(output);
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`${args.join(' ')} failed:\n${readFileSync(log, 'utf8').slice(-4000)}`);
}

/** Only a kernel with ZFS can make pools, so the machine makes its own. */
async function makePools(hardware: Hardware): Promise<void> {
  for (const serial of POOL_DISKS) {
    const disk = join(hardware.pools, `${serial}.img`);
    writeFileSync(disk, '');
    truncateSync(disk, DISK_BYTES);
  }
  const { root, stop } = await boot(hardware, hardware.pools);
  try {
    await root.sh(readFileSync(recipe('pools'), 'utf8'), { seconds: 1800 });
  } finally {
    await root.close();
    await stop();
  }
}
