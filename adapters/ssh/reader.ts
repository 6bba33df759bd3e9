import { randomBytes } from 'node:crypto';
import type { z } from 'zod';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import type { FilePath, NodeReader, Ssh } from '../../src/core/nodes.ts';
import { fillHoles, type Json } from '../../src/core/plan.ts';
import type { NodeAnswer, NodeQuestions } from '../../src/core/systems.ts';
import { ProgramVersions } from './program-versions.ts';
import {
  fileFacts,
  fileShown,
  fileVersions,
  folderContents,
  jumpKeys,
  lostGuest,
  nodeLogins,
  openPorts,
  packed,
  quorumFacts,
  reached,
  systemFacts,
  users,
  webSites,
  zfsSnapshots,
} from './schema.ts';
import { withSureHashes } from './sure-hashes.ts';

// biome-ignore format: this is a table
const gains: Readonly<Record<string, string>> = {
  'zfs.snapshots': 'snapshots that Proxmox does not know',
  'ct.users':      'the accounts and keys inside containers',
  'jump.keys':     'the keys of its jump account',
  'quorum.facts':  'the votes as a node counts them',
  'node.logins':   'who can log in to the node as root',
  'system.facts':  'storage, network and services of the node',
  'ct.ports':      'on which ports containers listen',
  'guest.lost':    'the guests of a node that is off',
  'proxy.sites':   'the web sites of the proxy',
  'proxy.reach':   'where a domain leads',
  'file.versions': 'the versions of files in snapshots',
  'file.stat':     'files of containers',
  'file.show':     'the contents of files of containers',
  'file.pack':     'what a replica holds',
};

const TOO_OLD = 'the program on the node is too old: update it with bascule setup node --script';

const MiB = 1024 * 1024;
/** Bytes of an answer: thousands of snapshots or keys. */
const bytes = 16 * MiB;
/** Hashing the versions of a large file takes its time; everything else is quick. */
const seconds = 120;
/** As long as whoever gets it may take for it. */
const PACKING = 2400;

/** Looks at the nodes of one cluster. Without a shell, or for a node that it does not reach, every look throws. */
export function nodeReader(shell: Ssh | undefined, cluster: string, clock: Clock): NodeReader {
  const reach = (node: string, gain: string): Ssh => (shell?.has(node) ? shell : noAccess(cluster, node, gain));
  const hello = async (node: string) => reach(node, 'which program is there').hello(node);
  const versions = new ProgramVersions(async (node) => (await hello(node)).version, clock);
  const isVersion13OrLater = (node: string) => versions.isAtLeast(node, '1.3');
  const isVersion15OrLater = (node: string) => versions.isAtLeast(node, '1.5');
  async function look<S extends z.ZodType>(node: string, verb: string, args: Json, schema: S): Promise<z.output<S>> {
    const there = reach(node, gains[verb] ?? verb);
    const request = { verb, mode: 'run', id: madeUp('look'), args } as const;
    const answer = schema.safeParse(await there.ask(node, request, { looks: true, seconds, bytes }));
    if (answer.success) return answer.data;
    const [issue] = answer.error.issues;
    return fail('unavailable', {
      what: `${verb} got no usable answer from ${node}`,
      why: `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'it has an unknown form'}`,
      next: 'install the helper that `bascule setup node` prints on that node',
      sent: 'refused',
    });
  }
  /** An older program refuses the whole call for one question that it does not know, so the others are asked again. */
  async function askQuestions(node: string, ask: NodeQuestions): Promise<Readonly<Record<string, NodeAnswer>>> {
    try {
      return (await look(node, 'system.facts', { ask }, systemFacts)).answers;
    } catch (error) {
      const unknown = error instanceof Failed ? /there is no question (\w+)/.exec(error.failure.why)?.[1] : undefined;
      if (unknown === undefined || !Object.hasOwn(ask, unknown)) throw error;
      const { [unknown]: _, ...others } = ask;
      const answers = Object.keys(others).length > 0 ? await askQuestions(node, others) : {};
      return { ...answers, [unknown]: { state: 'refused', why: TOO_OLD } };
    }
  }
  return {
    has: (node) => shell?.has(node) ?? false,
    hello,
    zfsSnapshots: (node, vmid) => look(node, 'zfs.snapshots', { vmid }, zfsSnapshots),
    users: async (node, vmid) => (await look(node, 'ct.users', { vmid }, users)).users,
    jumpKeys: async (node, account) => (await look(node, 'jump.keys', { user: account }, jumpKeys)).keys,
    quorumFacts: (node) => look(node, 'quorum.facts', {}, quorumFacts),
    ports: async (node, vmid) => (await look(node, 'ct.ports', { vmid }, openPorts)).ports,
    logins: (node) => look(node, 'node.logins', {}, nodeLogins),
    systemFacts: askQuestions,
    lostGuest: (node, guest) => look(node, 'guest.lost', { ...guest }, lostGuest),
    webSites: (node, vmid) => look(node, 'proxy.sites', { vmid }, webSites),
    reached: (node, asked) => look(node, 'proxy.reach', { ...asked }, reached),
    async versions(node, vmid, path, volume) {
      const found = await look(node, 'file.versions', at(vmid, path, volume), fileVersions);
      return withSureHashes(found, () => isVersion15OrLater(node));
    },
    stat: (node, vmid, path, from, volume) => look(node, 'file.stat', { ...at(vmid, path, volume), from }, fileFacts),
    show: (node, vmid, path, from, volume) => look(node, 'file.show', { ...at(vmid, path, volume), from }, fileShown),
    async below(node, vmid, path, from, volume) {
      const args = { ...at(vmid, path, volume), from, list: true };
      return (await look(node, 'file.stat', args, folderContents)).below ?? undefined;
    },
    closesCopies: isVersion13OrLater,
    checksFolders: isVersion15OrLater,
    tellsTies: isVersion13OrLater,
    knowsStorages: isVersion15OrLater,
    opensBindMounts: isVersion15OrLater,
    packed: (node, of) => look(node, 'file.pack', of, packed),
    async *pack(node, args) {
      const there = reach(node, 'what a replica holds');
      yield* there.pull(node, { verb: 'file.pack', mode: 'run', id: madeUp('pack'), args }, PACKING);
    },
    async dryRun(call) {
      const { node, verb } = call;
      const there = reach(node, `what ${verb} would do`);
      const id = madeUp('dry');
      const { args } = fillHoles(call as unknown as Json, { run: id, approvedAt: clock.now() }) as { args: Json };
      return there.ask(node, { verb, mode: 'dry-run', id, args }, { seconds, bytes });
    },
  };
}

const madeUp = (what: string): string => `${what}-${randomBytes(6).toString('hex')}`;

const at = (vmid: number, path: FilePath, volume: string | undefined) => ({
  vmid,
  ...path,
  ...(volume === undefined ? {} : { volume }),
});

function noAccess(cluster: string, node: string, gain: string): never {
  return fail('unavailable', {
    what: `${node} was not asked`,
    why: `there is no SSH access to it in ${cluster}; with it this command would see ${gain}`,
    next: 'an admin runs what `bascule setup node` prints on that node and names it under shell: in the config',
    sent: 'no',
  });
}
