import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import type { WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { UNWORDED_NEXT } from '../../../../adapters/simulator/node-program/answer.ts';
import type { ProgramAnswer } from '../../../../adapters/simulator/node-program/index.ts';
import { nodeProgramSha256, nodeVerbs } from '../../../../adapters/ssh/agent/program.ts';
import { newKey } from '../../../support/fakes/ssh-server.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openTestNode } from './test-node.ts';
import { type NodeWorld, OPEN_CONFIG } from './world.ts';

/**
 * The simulator's stand-in of bascule-node against the real perl program: the same requests to both, in two worlds
 * that hold the same, must have the same effects and answers. The twin has only some of the refusals and their words,
 * so `alone` asks the Perl for the others.
 */
export let real: NodeWorld;
export let simulator: Simulator;

const spec: WorldSpec = {
  nodes: [{ name: 'ovh1' }],
  storages: [{ id: 'local-zfs', type: 'zfspool', content: ['rootdir'], total: 1e12 }],
  guests: [
    { vmid: 103, node: 'ovh1', name: 'web' },
    { vmid: 104, node: 'ovh1', name: 'other' },
  ],
};

const files: Readonly<Record<string, string>> = {
  'etc/passwd':
    'root:x:0:0:root:/root:/bin/bash\nwww-data:x:33:33::/var/www:/usr/sbin/nologin\nolga:x:1000:1000:Olga:/home/olga:/bin/bash\nodd:x:1001:1001::/home/olga/../x:/bin/bash\n',
  'etc/shadow': 'root:*:1:0:99999:7:::\nwww-data:*:1:0:99999:7:::\nolga:$y$x:1:0:99999:7::1:\nodd:!:1:0:99999:7:::\n',
  'etc/group': 'root:x:0:\nsudo:x:27:olga\n',
  'etc/app.conf': 'live\n',
  'etc/big/one': '1',
  'etc/big/two': '22',
  'etc/binary': 'a\0b',
  'etc/text': 'grüße\n\u001b[31m',
  'bin/bash': 'x',
};
export const start = 1_795_000_000;
const snapshots = [
  { name: 's1', at: start + 11, text: 'one\n' },
  { name: 's2', at: start + 12, text: 'two\n' },
];

/** Puts a file into both containers, or into one snapshot of both; times are whole seconds. */
export function put(path: string, text: string, from = 'live'): void {
  for (const root of roots(from)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
    utimesSync(join(root, path), start, start);
  }
}

export function roots(from: string): string[] {
  return from === 'live'
    ? [real.inside(''), simulator.files(103)]
    : [real.inside(`.zfs/snapshot/${from}`), simulator.snapshotFiles(103, from)];
}

export const conf = (more = ''): string =>
  `hostname: web\nrootfs: local-zfs:subvol-103-disk-0,size=8G\nunprivileged: 1\n${more}\n[s2]\nrootfs: x\n`;

/** Both worlds anew for each test of the file that calls this. */
export function eachTestHasBoth(): void {
  useRealTime();
  beforeEach(async () => {
    simulator = await startSimulator({
      world: spec,
      speed: 0,
      ssh: { programSha256: nodeProgramSha256() },
    });
    const guest = simulator.world.guest(103)!;
    guest.snapshots = [{ name: 's2', description: '', snaptime: snapshots[1]!.at, config: {} }];
    guest.onDisk = [{ name: 's1', at: snapshots[0]!.at }];
    simulator.nodeProgram('ovh1').config!.vmids = ['100-103'];
    real = openTestNode();
    allow({});
    real.guest(103, conf());
    real.write('passwd', 'root:x:0:0:root:/root:/bin/bash\nbascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n');
    real.write('datasets', `rpool/data/subvol-103-disk-0\tfilesystem\t1\t1\tyes\t${real.inside('')}\t1000000000\n`);
    const disk = simulator.disks.root(guest);
    real.write(
      'snapshots',
      disk.snapshots
        .map(({ name, at, guid }) => `rpool/data/subvol-103-disk-0@${name}\t${at}\t1\t1000000000000\t${guid}\t0\n`)
        .join(''),
    );
    for (const from of ['live', 's1', 's2'])
      for (const root of roots(from)) {
        if (root !== real.inside('')) rmSync(root, { recursive: true, force: true });
        mkdirSync(root, { recursive: true });
      }
    for (const folder of ['etc/sudoers.d', 'home/olga/.ssh', 'root', 'var/lib'])
      for (const root of roots('live')) mkdirSync(join(root, folder), { recursive: true });
    for (const [path, text] of Object.entries(files)) put(path, text);
    for (const { name, text } of snapshots) put('etc/app.conf', text, name);
  });
  afterEach(() => simulator.close());
}

/** The same /etc/bascule-node.json on both. */
export function allow(more: object): void {
  const config = { ...OPEN_CONFIG, vmids: ['100-103'], verbs: [...nodeVerbs()], ...more };
  real.allow(config);
  simulator.nodeProgram('ovh1').config = config as never;
}

export const stopped = (): void => {
  real.write('state', 'STOPPED\n');
  simulator.world.guest(103)!.running = false;
};
export const locked = (lock: string, description = '', bare = false): void => {
  const guest = simulator.world.guest(103)!;
  guest.lock = lock;
  if (description) guest.config.description = description;
  if (bare) Object.assign(guest, { config: {}, snapshots: [] });
  const words = description === '' ? '' : `#${encodeURIComponent(description)}\n`;
  real.guest(103, bare ? `lock: ${lock}\n` : words + conf(`lock: ${lock}\n`));
};

/** What cannot be the same: where things are, and what this machine's disk makes of them. */
function plain(value: unknown): unknown {
  const text = JSON.stringify(value)
    .replaceAll(real.folder, '')
    .replaceAll('/root//', '/')
    .replaceAll('/root/etc/', '/etc/')
    .replaceAll('/root/var/', '/var/')
    // The make-believe useradd numbers accounts as it likes.
    .replace(/account alice, uid \d+/g, 'account alice, uid N')
    .replace(/("name":"alice"[^}]*?"uid":)\d+/g, '$11')
    .replaceAll('/bascule-node.json', '/etc/bascule-node.json')
    .replaceAll('/etc/etc/', '/etc/');
  return JSON.parse(text, (key, inner) => {
    if (['uid', 'gid'].includes(key) && inner !== 1000 && inner !== 1001) return 'an id';
    // The twin does not list the commands of a dry run.
    if (key === 'would') return inner.length > 0;
    if (key === 'what') return 'what was not done';
    if (key === 'identity') return 'an identity';
    if (key === 'undoUntil') return `in ${Math.round((inner - Date.now() / 1000) / 3600)} h`;
    if (key === 'size' && inner > 1000) return 'a folder';
    if (['used', 'refer', 'usedBySnapshots'].includes(key)) return 'bytes';
    if (key === 'mode' || key === 'links') return 'a mode';
    if (key === 'mtime' && inner !== start) return 'now';
    return inner;
  });
}

// biome-ignore lint/suspicious/noExplicitAny: the answer's shape is what the tests are about
export type Result = any;

export const request = (verb: string, args: object, mode = 'run'): string =>
  JSON.stringify({ v: 1, id: 'run-1', verb, mode, args });

/** Asks both, one request after the other. Their answers must be the same; gives each result or error. */
export async function all(requests: readonly (string | Uint8Array)[]): Promise<Result[]> {
  const mine: ProgramAnswer[] = [];
  for (const each of requests) mine.push(await simulator.nodeProgram('ovh1').answer(Buffer.from(each)));
  const theirs = await real.many(requests);
  expect(theirs).toHaveLength(requests.length);
  for (const [index, { code, stdout }] of mine.entries()) {
    const { code: wanted, answer } = theirs[index]!;
    const label = String(requests[index]).slice(0, 300);
    const told = JSON.parse(stdout);
    expect(code, `${label}: ${stdout}`).toBe(wanted);
    if (told.error?.next !== UNWORDED_NEXT) expect(plain(told), label).toEqual(plain(answer));
  }
  return theirs.map(({ answer }) => (answer.ok ? answer.result : answer.error));
}

export const both = async (verb: string, args: object, mode = 'run'): Promise<Result> =>
  (await all([request(verb, args, mode)]))[0];

export async function alone(verb: string, args: object, mode = 'run'): Promise<Result> {
  const { answer } = await real.ask(verb, args, mode);
  return answer.ok ? answer.result : answer.error;
}

/** The same in one mode after the other. */
export const modes = (verb: string, args: object, ...names: string[]): Promise<Result[]> =>
  all(names.map((mode) => request(verb, args, mode)));

export const marker = 'bascule:run-1';
export const key = () => newKey().public.trim().split(' ').slice(0, 2).join(' ');
export const ids = { vmid: 103 };
