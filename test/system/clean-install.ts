import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BUILD_TOOLS } from '../../bin/packing.js';
import { root } from '../integration/manual/pages.ts';

/** Copies what git knows or would add, so that an install sees neither `node_modules` nor what was built. */
export function copyRepository(to: string, wanted: (file: string) => boolean = () => true): void {
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root })
    .toString()
    .split('\0')
    .filter((file) => file !== '' && wanted(file) && existsSync(join(root, file)));
  for (const file of files) {
    mkdirSync(dirname(join(to, file)), { recursive: true });
    copyFileSync(join(root, file), join(to, file));
  }
}

interface LockedPackage {
  readonly version: string;
  readonly inBundle?: boolean;
  readonly optional?: boolean;
  readonly dev?: boolean;
  readonly resolved?: string;
}

export const readLock = (file = 'package-lock.json'): [path: string, LockedPackage][] =>
  Object.entries<LockedPackage>(JSON.parse(readRoot(file)).packages).filter(([path]) => path !== '');

/** Saves a copy of the repository its `npm ci`. What gets packed is copied, since npm packs nothing behind a link. */
export function lendLibraries(to: string): void {
  mkdirSync(join(to, 'node_modules'));
  const bundled = readLock()
    .filter(([path, { inBundle }]) => inBundle && !path.includes('/node_modules/') && existsSync(join(root, path)))
    .map(([path]) => path);
  execFileSync('cp', ['--recursive', '--parents', ...bundled, to], { cwd: root });
  for (const tool of BUILD_TOOLS) symlinkSync(join(root, tool), join(to, tool));
}

/** The bundled libraries of an installation that have neither a licence file nor an entry in its notices. */
export function librariesWithoutLicence(
  installed: string,
  notices = readFileSync(join(installed, 'dist/THIRD-PARTY-NOTICES.txt'), 'utf8'),
): string[] {
  return readLock()
    .filter(([path, { inBundle }]) => inBundle && existsSync(join(installed, path)))
    .filter(([path]) => !readdirSync(join(installed, path)).some((file) => /licen[cs]e|copying/i.test(file)))
    .map(([path]) => JSON.parse(readFileSync(join(installed, path, 'package.json'), 'utf8')))
    .filter(
      ({ name, version, license }) => !notices.includes(`${name} ${version}\nLicence: ${license}\nSource: https:`),
    )
    .map(({ name }) => name);
}

/** npm without the internet beyond its registry: ssh2 works without its compiled part, whose headers would be fetched. */
export const npmAlone = { ...process.env, npm_config_prefer_offline: 'true', npm_config_nodedir: '/nonexistent' };

export interface Run {
  readonly child: ChildProcess;
  /** What it wrote so far, to either stream. */
  readonly out: () => string;
  /** Its exit code, or the signal that ended it. */
  readonly ended: Promise<number | NodeJS.Signals | null>;
}

const running: ChildProcess[] = [];

/** Runs a program with nothing of this process's environment but the path, in a process group of its own. */
export function run(
  command: readonly [string, ...string[]],
  { cwd, env = {}, input }: { cwd: string; env?: Readonly<Record<string, string>>; input?: string },
): Run {
  const [program, ...args] = command;
  const child = spawn(program, args, {
    cwd,
    env: { PATH: process.env['PATH'] ?? '', ...env },
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    detached: true,
  });
  running.push(child);
  child.stdin?.end(input);
  let out = '';
  for (const stream of [child.stdout!, child.stderr!])
    stream.setEncoding('utf8').on('data', (text: string) => {
      out += text;
    });
  return {
    child,
    out: () => out,
    ended: new Promise((done) => child.once('close', (code, signal) => done(code ?? signal))),
  };
}

/** Ends whatever a test left, with all that it started. */
export function endAll(): void {
  for (const { pid } of running.splice(0))
    try {
      if (pid) process.kill(-pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
}

/** The processes of a group that still run; a group outlives the process that began it. */
export function groupOf({ child }: Run): readonly string[] {
  return execFileSync('ps', ['-eo', 'pgid=,stat=,args='], { encoding: 'utf8' })
    .split('\n')
    .map((line) => /^\s*(\d+)\s+(\S+)\s+(.*)$/.exec(line) ?? [])
    .flatMap(([, group, state, args]) => (Number(group) === child.pid && !state!.startsWith('Z') ? [args!] : []));
}

export const readRoot = (file: string): string => readFileSync(join(root, file), 'utf8');
