import { personFinder, recordsWithCurrentIds } from '../access/github-links.ts';
import { HOUR, MINUTE } from '../core/basics/time-units.ts';
import type { GuestDetail } from '../core/cluster/cluster.ts';
import { reachableAddresses } from '../core/cluster/networks.ts';
import { unlessFailed } from '../core/failure.ts';
import type { JumpKey } from '../core/node-program/nodes.ts';
import { formatStamp } from '../core/plans/plan.ts';
import { readReplicationError } from '../core/pve/replication-cause.ts';
import type { SelftestParts } from './parts.ts';
import {
  type CommandOrder,
  hasStepPassed,
  type SelftestObstacle,
  type SelftestProgress,
  type SelftestSite,
  type SelftestStepName,
  type Sponsor,
} from './progress.ts';
import type { SelftestResources } from './resources.ts';

/** What each step requests, and how its result is checked afterwards. A run that says "done" proves nothing. */

export interface SelftestStepContext {
  readonly progress: SelftestProgress;
  readonly sponsor: Sponsor;
  readonly made: SelftestResources;
  readonly parts: SelftestParts;
}

interface Step {
  /** Finds an obstacle that cannot be known before somebody has pressed Start. */
  findObstacle?(context: SelftestStepContext): Promise<SelftestObstacle | undefined>;
  /** The options of the step's command, apart from the one that names the container. */
  options(context: SelftestStepContext): Promise<CommandOrder['options']>;
  /** Returns what is wrong with the result, or undefined if all is as it should be. */
  checkResult(context: SelftestStepContext): Promise<string | undefined>;
  /** For how many seconds `checkResult` is repeated, if the usual time is too short. */
  readonly resultTimeout?: number;
}

/** The earlier steps that must have passed before a step can begin. */
const STEP_PREREQUISITES: Readonly<Record<SelftestStepName, readonly SelftestStepName[]>> = {
  create: [],
  grant: ['create'],
  revoke: ['grant'],
  snapshot: ['create'],
  file: ['snapshot'],
  replicate: ['create'],
  migrate: ['create'],
  backup: ['create'],
  restore: ['backup'],
};

export const prerequisitesOf = (step: SelftestStepName, site: SelftestSite): readonly SelftestStepName[] =>
  step === 'file' && site.fileFromBackup ? ['backup'] : STEP_PREREQUISITES[step];

const SNAPSHOT = 'selftest';
/** Proxmox writes this file into every new container, and it holds no secret. */
const FILE = '/etc/hostname';
/** The SSH access ends by itself after this time, whatever becomes of the selftest. */
const ACCESS_TIME_LIMIT = HOUR;

const create: Step = {
  options: async ({ progress }) => progress.site.container?.options ?? {},
  async checkResult({ made }) {
    const container = await made.container();
    const { protection, status, vmid } = container;
    if (status !== 'running') return `the container is ${status}`;
    if (protection) return 'the container is protected';
    const services = await made.reader.haServices();
    if (services.some(({ sid }) => sid === `ct:${vmid}`)) return 'HA manages the container';
    const [card] = container.networks;
    const isFixed = [card?.ip, card?.ip6].some((address) => address?.includes('/'));
    if (
      card &&
      !isFixed &&
      reachableAddresses(await made.reader.containerInterfaces(container), card.name).length === 0
    )
      return 'the container got no address from its network: check house.ct in the config';
    return undefined;
  },
};

const grant: Step = {
  async findObstacle({ parts: { github, people, store }, sponsor }) {
    const findPerson = personFinder(
      people,
      recordsWithCurrentIds(store, people),
      sponsor.place.platform,
      sponsor.person,
    );
    const person = await findPerson(sponsor.person);
    if (!person?.github) return { cause: 'no-github', detail: 'link one with {root}person add' };
    const { keys } = await github.keys(person.github);
    if (keys.length === 0) return { cause: 'no-github' };
    return undefined;
  },
  async options({ made, parts, sponsor }) {
    const { jump, longest } = parts.planning.defaults(made.reader.name).ssh;
    const options: Record<string, string> = {
      person: sponsor.person,
      for: `${Math.min(ACCESS_TIME_LIMIT, longest)}s`,
    };
    const isJumpHostOutOfReach = jump !== undefined && !made.nodes.has(jump.node);
    if (isJumpHostOutOfReach) options['jump'] = 'no';
    return options;
  },
  async checkResult({ made }) {
    const granted = await made.grant();
    if (!granted) return 'the bot has no record of the access';
    const isKeyMissing = (keys: readonly JumpKey[]) =>
      granted.fingerprints.some((wanted) => !keys.some(({ fingerprint }) => fingerprint === wanted));
    if (isKeyMissing(await made.keysIn(await made.container()))) return 'a key is not in the container';
    if (granted.jump && isKeyMissing(await made.jumpKeys())) return 'a key is not on the jump host';
    return undefined;
  },
};

const revoke: Step = {
  options: async ({ sponsor }) => ({ person: sponsor.person }),
  async checkResult({ made }) {
    if ((await made.keysIn(await made.container())).length > 0) return 'a key is still in the container';
    if ((await made.jumpKeys()).length > 0) return 'a key is still on the jump host';
    if (await made.grant()) return 'the bot still has a record of the access';
    return undefined;
  },
};

const snapshot: Step = {
  options: async () => ({ snapshot: SNAPSHOT }),
  async checkResult({ made }) {
    const { all } = await made.reader.snapshots(await made.container());
    const isThere = all.some(({ description, usable }) => usable && made.isMarked('snapshot', description));
    return isThere ? undefined : 'the snapshot is not listed';
  },
};

const file: Step = {
  async options({ made, progress }) {
    const from = progress.site.fileFromBackup ? (await made.backup())?.volid : SNAPSHOT;
    return { path: FILE, from: from ?? '', overwrite: 'no' };
  },
  checkResult: async (context) => checkRestoredFile(await context.made.container(), context),
};

/** The restored file stands beside the current one, and holds the name that the container was made with. */
async function checkRestoredFile(
  { node, vmid }: GuestDetail,
  { made, progress }: SelftestStepContext,
): Promise<string | undefined> {
  const approvedAt = (await made.run('file'))?.approvedAt ?? 0;
  const path = `${FILE}.restored-${formatStamp(approvedAt)}`;
  const { text } = await made.nodes.show(node, vmid, { path }, 'live');
  if (text?.trim() === progress.site.hostname) return undefined;
  return `${path} in CT ${vmid} has another content`;
}

const replicate: Step = {
  options: async ({ progress }) => ({ target: progress.site.target ?? '' }),
  // A new job runs at the scheduler's next minute, and copies everything.
  resultTimeout: 5 * MINUTE,
  async checkResult({ made, progress: { site } }) {
    const container = await made.container();
    const state = (await made.reader.replicationState(container.node)).find(({ guest }) => guest === container.vmid);
    if (state?.error) {
      const { quote } = await readReplicationError(made.reader, container.node, state);
      return `the first copy failed: ${quote}`;
    }
    if (!state?.replicaAt || state.running) return `the first copy to ${site.target ?? ''} has not ended`;
    const [disks, copies] = await Promise.all([
      made.reader.disksOf(container),
      made.reader.disksOf({ ...container, node: site.target ?? '' }),
    ]);
    if (disks.every((disk) => copies.includes(disk))) return undefined;
    return 'the other node has no replica';
  },
};

const migrate: Step = {
  options: async ({ progress }) => ({ target: progress.site.target ?? '' }),
  async checkResult({ made, progress }) {
    const { node, status } = await made.container();
    if (node === progress.site.target && status === 'running') return undefined;
    return `the container is ${status} on ${node}`;
  },
};

const backup: Step = {
  options: async ({ progress }) => ({ storage: progress.site.backupStorage ?? '' }),
  async checkResult({ made }) {
    const stored = await made.backup();
    if (!stored?.size) return 'the storage lists no such backup';
    return undefined;
  },
};

const restore: Step = {
  async options({ made, progress }) {
    const { node = '', volid = '' } = (await made.backup()) ?? {};
    return { from: volid, node, hostname: `${progress.site.hostname}-copy` };
  },
  async checkResult(context) {
    const { made, progress } = context;
    const copy = await made.guest('restore');
    if (!copy || copy.lock || copy.volumes.length === 0) return 'there is no finished copy with a disk';
    if (!hasStepPassed(progress, 'file') || !made.nodes.has(copy.node)) return undefined;
    // The copy is stopped, and only ZFS lets the node read the files of such a container.
    if (progress.site.facts.storage !== 'zfspool') return undefined;
    // No template has the restored file, so finding it proves that data came through the move and the backup.
    return unlessFailed(() => checkRestoredFile(copy, context), 'forbidden');
  },
};

export const SELFTEST_STEPS: Readonly<Record<SelftestStepName, Step>> = {
  create,
  grant,
  revoke,
  snapshot,
  file,
  replicate,
  migrate,
  backup,
  restore,
};
