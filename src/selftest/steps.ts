import { finder, recordsOf } from '../access/github-links.ts';
import type { GuestDetail } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { JumpKey } from '../core/nodes.ts';
import { stamp } from '../core/plan.ts';
import type { Made } from './made.ts';
import type { SelftestParts } from './parts.ts';
import { hasHeld, type Obstacle, type Order, type Progress, type Sponsor, type StepName } from './progress.ts';

/** What each step asks for, and how its result is looked for afterwards. A run that says "done" proves nothing. */

export interface Scene {
  readonly progress: Progress;
  readonly sponsor: Sponsor;
  readonly made: Made;
  readonly parts: SelftestParts;
}

interface Step {
  /** What only shows once somebody has pressed Start. */
  lacks?(scene: Scene): Promise<Obstacle | undefined>;
  /** Those of its command, without the container. */
  options(scene: Scene): Promise<Order['options']>;
  /** What is not as it should be, or nothing. It is asked again for `seconds`. */
  misses(scene: Scene): Promise<string | undefined>;
  readonly seconds?: number;
}

export const NEEDS: Readonly<Record<StepName, readonly StepName[]>> = {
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

const SNAPSHOT = 'selftest';
/** Proxmox writes it into every new container, and nobody's secret is in it. */
const FILE = '/etc/hostname';
/** Seconds. Access ends by itself soon, whatever becomes of the selftest. */
const LEASE = 3600;

const create: Step = {
  options: async ({ progress }) => progress.site.container?.options ?? {},
  async misses({ made }) {
    const { protection, status, vmid } = await made.container();
    if (status !== 'running') return `the container is ${status}`;
    if (protection) return 'the container is protected';
    const services = await made.reader.haServices();
    return services.some(({ sid }) => sid === `ct:${vmid}`) ? 'HA manages the container' : undefined;
  },
};

const grant: Step = {
  async lacks({ parts: { github, people, store }, sponsor }) {
    const who = await finder(people, recordsOf(store, people), sponsor.place.platform)(sponsor.person);
    if (!who?.github) return { cause: 'no-github', detail: 'link one with {root}person add' };
    return (await github.keys(who.github)).keys.length > 0 ? undefined : { cause: 'no-github' };
  },
  async options({ made, parts, sponsor }) {
    const { jump, longest } = parts.planning.defaults(made.reader.name).ssh;
    const isOutOfReach = jump !== undefined && !made.nodes.has(jump.node);
    return { person: sponsor.person, expires: `${Math.min(LEASE, longest)}s`, ...(isOutOfReach ? { jump: 'no' } : {}) };
  },
  async misses({ made }) {
    const granted = await made.grant();
    if (!granted) return 'the bot has no record of the access';
    const lacksOne = (keys: readonly JumpKey[]) =>
      granted.fingerprints.some((wanted) => !keys.some(({ fingerprint }) => fingerprint === wanted));
    if (lacksOne(await made.keysIn(await made.container()))) return 'a key is not in the container';
    return granted.jump && lacksOne(await made.jumpKeys()) ? 'a key is not on the jump host' : undefined;
  },
};

const revoke: Step = {
  options: async ({ sponsor }) => ({ person: sponsor.person }),
  async misses({ made }) {
    if ((await made.keysIn(await made.container())).length > 0) return 'a key is still in the container';
    if ((await made.jumpKeys()).length > 0) return 'a key is still on the jump host';
    return (await made.grant()) ? 'the bot still has a record of the access' : undefined;
  },
};

const snapshot: Step = {
  options: async () => ({ snapshot: SNAPSHOT }),
  async misses({ made }) {
    const { all } = await made.reader.snapshots(await made.container());
    const isThere = all.some(({ description, usable }) => usable && made.isMarked('snapshot', description));
    return isThere ? undefined : 'the snapshot is not listed';
  },
};

const file: Step = {
  options: async () => ({ path: FILE, from: SNAPSHOT, overwrite: 'no' }),
  misses: async (scene) => fileMisses(await scene.made.container(), scene),
};

/** The restored file stands beside the current one, and holds the name that the container was made with. */
async function fileMisses({ node, vmid }: GuestDetail, { made, progress }: Scene): Promise<string | undefined> {
  const approvedAt = (await made.run('file'))?.approvedAt ?? 0;
  const path = `${FILE}.restored-${stamp(approvedAt)}`;
  const { text } = await made.nodes.show(node, vmid, { path }, 'live');
  return text?.trim() === progress.site.hostname ? undefined : `${path} in CT ${vmid} has another content`;
}

const replicate: Step = {
  options: async ({ progress }) => ({ target: progress.site.target ?? '' }),
  // A new job runs at the scheduler's next minute, and copies everything.
  seconds: 300,
  async misses({ made, progress: { site } }) {
    const container = await made.container();
    const state = (await made.reader.replicationState(container.node)).find(({ guest }) => guest === container.vmid);
    if (state?.error) return `the first copy failed: ${state.error}`;
    if (!state?.lastSync || state.running) return `the first copy to ${site.target ?? ''} has not ended`;
    const [own, copies] = await Promise.all([
      made.reader.disksOf(container),
      made.reader.disksOf({ ...container, node: site.target ?? '' }),
    ]);
    return own.every((disk) => copies.includes(disk)) ? undefined : 'the other node has no replica';
  },
};

const migrate: Step = {
  options: async ({ progress }) => ({ target: progress.site.target ?? '' }),
  async misses({ made, progress }) {
    const { node, status } = await made.container();
    return node === progress.site.target && status === 'running' ? undefined : `the container is ${status} on ${node}`;
  },
};

const backup: Step = {
  options: async ({ progress }) => ({ storage: progress.site.backupStorage ?? '' }),
  misses: async ({ made }) => ((await made.backup())?.size ? undefined : 'the storage lists no such backup'),
};

const restore: Step = {
  async options({ made, progress }) {
    const { node = '', volid = '' } = (await made.backup()) ?? {};
    return { from: volid, node, hostname: `${progress.site.hostname}-copy` };
  },
  async misses(scene) {
    const { made, progress } = scene;
    const copy = await made.guest('restore');
    if (!copy || copy.lock || copy.volumes.length === 0) return 'there is no finished copy with a disk';
    if (!hasHeld(progress, 'file') || !made.nodes.has(copy.node)) return undefined;
    // No template has that file: it has come through the move and the backup.
    try {
      return await fileMisses(copy, scene);
    } catch (error) {
      if (error instanceof Failed && error.failure.kind === 'forbidden') return undefined;
      throw error;
    }
  },
};

export const steps: Readonly<Record<StepName, Step>> = {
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
