import { randomBytes } from 'node:crypto';
import type { z } from 'zod';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import type { FilePath, NodeProgramTransport, NodeReader } from '../../src/core/nodes.ts';
import { fillPlaceholders, type Json } from '../../src/core/plan.ts';
import type { NodeAnswer, NodeQuestions } from '../../src/core/systems.ts';
import { MINUTE } from '../../src/core/time-units.ts';
import { unitLogSchema } from './allowance-answers.ts';
import { ProgramVersions } from './program-versions.ts';
import {
  containerUsersSchema,
  domainReachSchema,
  fileFactsSchema,
  fileShownSchema,
  fileVersionsSchema,
  folderContentsSchema,
  jumpKeysSchema,
  lostGuestSchema,
  nodeLoginsSchema,
  openPortsSchema,
  packedArchiveSchema,
  quorumFactsSchema,
  systemFactsSchema,
  webSitesSchema,
  zfsSnapshotsSchema,
} from './schema.ts';
import { withoutUntrustedHashes } from './untrusted-hashes.ts';
import { nodeUpdateReader } from './update-answers.ts';

/** What each verb would show, for the message that a node has no SSH access. */
// biome-ignore format: this is a table
const WOULD_SEE: Readonly<Record<string, string>> = {
  'zfs.snapshots': 'snapshots that Proxmox does not know',
  'ct.users':      'the accounts and keys inside containers',
  'jump.keys':     'the keys of its jump account',
  'quorum.facts':  'the votes as a node counts them',
  'node.logins':   'who can log in to the node as root',
  'system.facts':  'storage, network and services of the node',
  'ct.ports':      'on which ports containers listen',
  'unit.log':      'the logs of services',
  'guest.lost':    'the guests of a node that is off',
  'proxy.sites':   'the web sites of the proxy',
  'proxy.reach':   'where a domain leads',
  'file.versions': 'the versions of files in snapshots',
  'file.stat':     'files of containers',
  'file.show':     'the contents of files of containers',
  'file.pack':     'what a replica holds',
  'update.list':   'which updates wait',
  'update.refresh': 'which updates wait',
  'update.status': 'what became of an update',
  'update.check':  'what stands in the way of the next major version',
};

const TOO_OLD = 'the program on the node is too old: update it with bascule node update';

const MiB = 1024 * 1024;
const READ_LIMITS = {
  // Hashing the versions of a large file takes time; everything else is quick.
  seconds: 2 * MINUTE,
  // An answer may list thousands of snapshots or keys.
  bytes: 16 * MiB,
};
/** A download may last as long as the node that receives the archive may take. */
const DOWNLOAD_TIMEOUT = 40 * MINUTE;

/** Reads from the nodes of one cluster. Every read throws for a node that has no SSH access. */
export function nodeReader(ssh: NodeProgramTransport | undefined, cluster: string, clock: Clock): NodeReader {
  function requireAccess(node: string, wouldSee: string): NodeProgramTransport {
    if (ssh?.has(node)) return ssh;
    return failNoAccess(cluster, node, wouldSee);
  }
  const hello = async (node: string) => requireAccess(node, 'which program is there').hello(node);
  const versions = new ProgramVersions(async (node) => (await hello(node)).version, clock);
  const isVersion13OrLater = (node: string) => versions.isAtLeast(node, '1.3');
  const isVersion15OrLater = (node: string) => versions.isAtLeast(node, '1.5');
  async function read<S extends z.ZodType>(
    node: string,
    verb: string,
    args: Json,
    schema: S,
    seconds = READ_LIMITS.seconds,
  ): Promise<z.output<S>> {
    const access = requireAccess(node, WOULD_SEE[verb] ?? verb);
    const request = { verb, mode: 'run', id: randomId('look'), args } as const;
    const answer = schema.safeParse(await access.ask(node, request, { looks: true, ...READ_LIMITS, seconds }));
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
      return (await read(node, 'system.facts', { ask }, systemFactsSchema)).answers;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const unknown = /there is no question (\w+)/.exec(error.failure.why)?.[1];
      if (unknown === undefined || !Object.hasOwn(ask, unknown)) throw error;
      const { [unknown]: _, ...others } = ask;
      const answers = Object.keys(others).length > 0 ? await askQuestions(node, others) : {};
      return { ...answers, [unknown]: { state: 'refused', why: TOO_OLD } };
    }
  }
  return {
    has: (node) => ssh?.has(node) ?? false,
    hello,
    ...nodeUpdateReader(read, versions),
    zfsSnapshots: (node, vmid) => read(node, 'zfs.snapshots', { vmid }, zfsSnapshotsSchema),
    users: async (node, vmid, seconds) => (await read(node, 'ct.users', { vmid }, containerUsersSchema, seconds)).users,
    async accounts(node, vmid, login, seconds) {
      requireAccess(node, 'the accounts and keys inside containers');
      const more = (await versions.isAtLeast(node, '1.9')) && { homes: true, ...(login !== undefined && { login }) };
      return read(node, 'ct.users', { vmid, ...more }, containerUsersSchema, seconds);
    },
    async accessSupport(node) {
      if (!(await versions.isAtLeast(node, '1.9'))) return 'old';
      return (await hello(node)).verbs.includes('ct.ssh.prepare') ? 'installs' : 'looks';
    },
    jumpKeys: async (node, account) => (await read(node, 'jump.keys', { user: account }, jumpKeysSchema)).keys,
    quorumFacts: (node) => read(node, 'quorum.facts', {}, quorumFactsSchema),
    ports: async (node, vmid) => (await read(node, 'ct.ports', { vmid }, openPortsSchema)).ports,
    unitLog: (node, asked) => read(node, 'unit.log', { ...asked }, unitLogSchema),
    logins: (node) => read(node, 'node.logins', {}, nodeLoginsSchema),
    systemFacts: askQuestions,
    lostGuest: (node, guest) => read(node, 'guest.lost', { ...guest }, lostGuestSchema),
    webSites: (node, vmid) => read(node, 'proxy.sites', { vmid }, webSitesSchema),
    takesAnySite: (node) => versions.isAtLeast(node, '1.7'),
    checkReach: (node, asked) => read(node, 'proxy.reach', { ...asked }, domainReachSchema),
    async versions(node, vmid, path, volume) {
      const found = await read(node, 'file.versions', fileArgs(vmid, path, volume), fileVersionsSchema);
      return withoutUntrustedHashes(found, () => isVersion15OrLater(node));
    },
    openVersion: (node, vmid, path, from) => read(node, 'file.versions', { vmid, ...path, from }, fileVersionsSchema),
    stat: (node, vmid, path, from, volume) =>
      read(node, 'file.stat', { ...fileArgs(vmid, path, volume), from }, fileFactsSchema),
    show: (node, vmid, path, from, volume) =>
      read(node, 'file.show', { ...fileArgs(vmid, path, volume), from }, fileShownSchema),
    async folderContents(node, vmid, path, from, volume) {
      const args = { ...fileArgs(vmid, path, volume), from, list: true };
      return (await read(node, 'file.stat', args, folderContentsSchema)).below ?? undefined;
    },
    restrictsCopiesToRoot: isVersion13OrLater,
    undoChecksFolders: isVersion15OrLater,
    reportsNodeTies: isVersion13OrLater,
    knowsStorages: isVersion15OrLater,
    opensBindMounts: isVersion15OrLater,
    opensAnyStorage: (node) => versions.isAtLeast(node, '1.9'),
    measureArchive: (node, args) => read(node, 'file.pack', args, packedArchiveSchema),
    async *streamArchive(node, args) {
      const access = requireAccess(node, 'what a replica holds');
      yield* access.pull(node, { verb: 'file.pack', mode: 'run', id: randomId('pack'), args }, DOWNLOAD_TIMEOUT);
    },
    async dryRun(call) {
      const { node, verb } = call;
      const access = requireAccess(node, `what ${verb} would do`);
      const id = randomId('dry');
      const { args } = fillPlaceholders(call as unknown as Json, { run: id, approvedAt: clock.now() }) as {
        args: Json;
      };
      return access.ask(node, { verb, mode: 'dry-run', id, args }, READ_LIMITS);
    },
  };
}

const randomId = (prefix: string): string => `${prefix}-${randomBytes(6).toString('hex')}`;

function fileArgs(vmid: number, path: FilePath, volume: string | undefined) {
  if (volume === undefined) return { vmid, ...path };
  return { vmid, ...path, volume };
}

function failNoAccess(cluster: string, node: string, wouldSee: string): never {
  return fail('unavailable', {
    what: `${node} was not asked`,
    why: `there is no SSH access to it in ${cluster}; with it this command would see ${wouldSee}`,
    next: 'an admin runs what `bascule setup node` prints on that node and names it under shell: in the config',
    sent: 'no',
  });
}
