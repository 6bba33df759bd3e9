import { spawn } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';
import { VERB_NAMES } from '../../../../src/core/verbs/index.ts';
import { callerEnvironment, callInFork, type Ran } from './forked-calls.ts';

/** A small node made of files: the real perl program, with make-believe pct, zfs and lxc-info beside it. */
export interface NodeWorld {
  readonly folder: string;
  /** What harness.pl is told. */
  readonly settings: { readonly self: string };
  /** Absolute path of something below the container's `/`. */
  inside(path: string): string;
  write(path: string, text: string): void;
  read(path: string): string;
  /** Replaces the node's own config; a text is written as it is. */
  allow(config: unknown): void;
  guest(vmid: number, config: string): void;
  /** One call of the program in its own process, as sudo would make it. */
  call(request: unknown, options?: { arguments?: readonly string[] }): Promise<Answered>;
  ask(verb: string, args: object, mode?: string): Promise<Answered>;
  /** Many requests through one process; the same code path as {@link call} after reading. */
  many(requests: readonly (string | Uint8Array)[]): Promise<Answered[]>;
  /** Argument lists that reached pct and lxc-attach, with the environment it saw. */
  calls(): { argv: string[]; env: Record<string, string> }[];
  log(): string[];
  remove(): void;
}

export interface Answered {
  readonly code: number;
  // biome-ignore lint/suspicious/noExplicitAny: the answer's shape is what the tests are about
  readonly answer: any;
  readonly stderr: string;
}

export const ALL_VERBS: string[] = [...VERB_NAMES];

export const OPEN_CONFIG = { v: 1, vmids: ['100-199'], verbs: ALL_VERBS, sudo: true, jump: ['bascule-jump'] };

/** As Proxmox's installer writes it, and a second pool. */
const STORAGES = 'zfspool: local-zfs\n\tpool rpool/data\n\tsparse\n\nzfspool: tank\n\tpool tank\n';

const fakes = new URL('.', import.meta.url).pathname;
const harness = join(fakes, 'harness.pl');
const TODAYS_PROGRAM = Buffer.from(nodeProgram());

export function openNode(extra: Record<string, unknown> = {}): NodeWorld {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-node-'));
  for (const name of [
    'guests',
    'tasks',
    'nodestate',
    'jump',
    'root/etc/sudoers.d',
    'root/home/olga/.ssh',
    'root/root',
    'root/bin',
    'root/var/lib',
    'machine/etc/pve',
  ])
    mkdirSync(join(folder, name), { recursive: true, mode: 0o755 });
  for (const name of ['pct', 'lxc-attach', 'zfs', 'lxc-info', 'ha-manager', 'ping', 'pvesh', 'nginx']) {
    copyFileSync(join(fakes, name === 'lxc-attach' ? 'pct' : name), join(folder, name));
    chmodSync(join(folder, name), 0o755);
  }
  const path = (name: string): string => join(folder, name);
  const program = path('bascule-node');
  writeFileSync(program, TODAYS_PROGRAM);
  chmodSync(program, 0o755);
  const settings = {
    self: program,
    config: path('bascule-node.json'),
    guests: path('guests'),
    nodes: path('nodes'),
    members: path('members'),
    corosync: path('corosync.conf'),
    vmPids: path('vmpids'),
    tasks: path('tasks'),
    state: path('nodestate'),
    locks: path('locks'),
    jumpKeys: path('jump'),
    botKeys: path('botkeys'),
    sudoers: path('sudoers'),
    sshdConfig: path('sshd.conf'),
    passwd: path('passwd'),
    shadow: path('shadow'),
    machine: path('machine'),
    tools: path('tools'),
    stableInodes: path('stable-inodes'),
    node: 'ovh1',
    haQueue: path('crm_commands'),
    haFolder: path('ha'),
    haStatus: path('manager_status'),
    firewalls: path('firewall'),
    log: path('syslog'),
    programs: {
      pct: path('pct'),
      'lxc-attach': path('lxc-attach'),
      zfs: path('zfs'),
      'lxc-info': path('lxc-info'),
      'ha-manager': path('ha-manager'),
      pvesh: path('pvesh'),
      'corosync-quorumtool': path('quorumtool'),
      'corosync-cfgtool': path('cfgtool'),
      ping: path('ping'),
      sshd: path('sshd'),
      sudo: path('sudo'),
    },
    ...extra,
  };
  const world: NodeWorld = {
    folder,
    settings,
    inside: (name) => join(folder, 'root', name),
    write: (name, text) => writeFileSync(path(name), text, { mode: 0o644 }),
    read: (name) => readFileSync(path(name), 'utf8'),
    allow: (config) =>
      writeFileSync(settings.config, typeof config === 'string' ? config : JSON.stringify(config), { mode: 0o644 }),
    guest: (vmid, config) => writeFileSync(path(`guests/${vmid}.conf`), config),
    call: async (request, options = {}) => {
      const text = typeof request === 'string' || request instanceof Uint8Array ? request : JSON.stringify(request);
      const canFork = !options.arguments && readFileSync(program).equals(TODAYS_PROGRAM);
      const ran = canFork
        ? await callInFork(program, settings, text)
        : await run([harness, program, JSON.stringify(settings), ...(options.arguments ?? [])], text);
      return { code: ran.code, answer: JSON.parse(ran.stdout), stderr: ran.stderr };
    },
    ask: (verb, args, mode = 'run') => world.call({ v: 1, id: 'run-1', verb, mode, args }),
    many: async (requests) => {
      const lines = requests.map((request) => Buffer.from(request).toString('base64')).join('\n');
      const ran = await run([harness, program, JSON.stringify(settings), 'many'], `${lines}\n`);
      const answers = ran.stdout.split('\n').filter(Boolean);
      return answers.map((line) => {
        const blank = line.indexOf(' ');
        return { code: Number(line.slice(0, blank)), answer: JSON.parse(line.slice(blank + 1)), stderr: ran.stderr };
      });
    },
    calls: () =>
      existsSync(path('calls'))
        ? readFileSync(path('calls'), 'utf8')
            .trim()
            .split('\n')
            .map((line) => JSON.parse(line))
            .map(([argv, env]) => ({ argv, env }))
        : [],
    log: () => (existsSync(path('syslog')) ? readFileSync(path('syslog'), 'utf8').trim().split('\n') : []),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
  world.allow(OPEN_CONFIG);
  world.write('state', 'RUNNING\n');
  world.write('machine/etc/pve/storage.cfg', STORAGES);
  return world;
}

/** A process with text on its standard input. */
export function run(argv: readonly string[], stdin: string | Uint8Array, program = '/usr/bin/perl'): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, program === '/usr/bin/perl' ? ['-T', ...argv] : [...argv], {
      env: callerEnvironment(),
    });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text) => {
      stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text) => {
      stderr += text;
    });
    child.on('error', reject).on('close', (code) => resolve({ code: code ?? -1, stdout, stderr }));
    // A program that answers before it has read everything closes its end; that is its right.
    child.stdin.on('error', () => undefined);
    child.stdin.end(stdin);
  });
}
