import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SimulatedGuest } from '../../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import type { SeededRandom } from './seeded-random.ts';

/** A typed line, with the guests that it meant at that moment and the way to see in the cluster that one has its change. */
export interface ExpectedChange {
  readonly text: string;
  readonly vmids: readonly number[];
  isMet(guest: SimulatedGuest): boolean;
}

interface ChangeKind extends Pick<ExpectedChange, 'isMet'> {
  /** The guests stand for `GUESTS`. */
  readonly line: string;
  fits(guest: SimulatedGuest): boolean;
}

export const SERVERS = [101, 102, 104, 117, 120, 404, 502];

export const tagsOf = ({ config }: SimulatedGuest): string[] => String(config['tags'] ?? '').match(/[^;]+/g) ?? [];

const runs = ({ running }: SimulatedGuest): boolean => running;
const isOff = ({ running }: SimulatedGuest): boolean => !running;
const any = (): boolean => true;

/** HA may recover a guest to a node without its disk. It then has the key if it would come back with it from any copy. */
export function hasOscarsKey({ disks, nodes }: Simulator, guest: SimulatedGuest): boolean {
  if (guest.kind !== 'lxc') return false;
  const [rootfs] = String(guest.config['rootfs']).split(',');
  const copiesOn = (node: string) => disks.on(node, guest.vmid).filter(({ volume }) => volume.volid === rootfs);
  const own = copiesOn(guest.node);
  const copies = own.length > 0 ? own : nodes.flatMap(copiesOn);
  const files = copies.map((disk) => join(disk.change(), 'home/oscar-hub/.ssh/authorized_keys'));
  const holdsKey = (file: string) => existsSync(file) && readFileSync(file, 'utf8').includes(ed25519('oscar'));
  return files.length > 0 && files.every(holdsKey);
}

function changeKindsIn(simulator: Simulator, random: SeededRandom) {
  const { effects, nodes, world } = simulator;
  const [name, target, amount] = [`new${random.below(10_000)}`, random.pick(nodes), 1 + random.below(4)];
  const since = effects.all.length;
  const got = (wanted: string) => (guest: SimulatedGuest) =>
    effects.all
      .slice(since)
      .some(({ kind, id, by }) => kind === wanted && id === `${guest.vmid}` && by.startsWith('bascule'));
  const jobOf = ({ vmid }: SimulatedGuest) =>
    [...world.state.jobs.values()].find((job) => job.guest === vmid && job.target === target);
  const hasKey = (guest: SimulatedGuest) => hasOscarsKey(simulator, guest);
  return {
    start: { line: 'start GUESTS', fits: isOff, isMet: runs },
    shutdown: { line: 'shutdown GUESTS', fits: runs, isMet: isOff },
    reboot: { line: 'reboot GUESTS', fits: runs, isMet: got('reboot') },
    migrate: {
      line: `migrate GUESTS target:${target}`,
      fits: ({ node }) => node !== target,
      isMet: ({ node }) => node === target,
    },
    resize: {
      line: `resize GUESTS cores:${amount}`,
      fits: any,
      isMet: ({ config, pending }) => Number({ ...config, ...pending }['cores']) === amount,
    },
    set: { line: `set GUESTS tags:${name}`, fits: any, isMet: (guest) => tagsOf(guest).includes(name) },
    snapshot: {
      line: `snapshot create GUESTS ${name}`,
      fits: any,
      isMet: ({ snapshots }) => snapshots.some((snapshot) => snapshot.name === name),
    },
    backup: { line: 'backup run GUESTS storage:backups', fits: any, isMet: got('backup') },
    replication: {
      line: `replication add GUESTS target:${target} rate:${amount}`,
      fits: (guest) => guest.node !== target && !jobOf(guest),
      isMet: (guest) => Number(jobOf(guest)?.rate) === amount,
    },
    script: {
      line: 'script tidy GUESTS',
      fits: (guest) => guest.kind === 'lxc' && runs(guest) && SERVERS.includes(guest.vmid),
      isMet: ({ vmid }) =>
        effects.all.slice(since).some(({ kind, id }) => kind === 'script.run' && id.startsWith(`${vmid}/`)),
    },
    // A container that is off gets and loses its keys when it starts.
    grant: {
      line: 'ssh grant @oscar GUESTS',
      fits: (guest) => guest.kind === 'lxc' && runs(guest) && !hasKey(guest),
      isMet: (guest) => isOff(guest) || hasKey(guest),
    },
    revoke: {
      line: 'ssh revoke @oscar GUESTS',
      fits: (guest) => runs(guest) && hasKey(guest),
      isMet: (guest) => isOff(guest) || !hasKey(guest),
    },
  } satisfies Record<string, ChangeKind>;
}

/** Draws a command for up to `most` guests, by a list, a tag or a pool. New kinds come first, with those that they need. */
export function randomChange(
  simulator: Simulator,
  random: SeededRandom,
  most: number,
  isNew: (changeKind: string) => boolean,
): ExpectedChange & { readonly changeKind: string } {
  const { guests, pools } = simulator.world.state;
  const all = [...guests.values()].filter(({ template }) => !template);
  const possible = Object.entries<ChangeKind>(changeKindsIn(simulator, random)).filter(
    ([, { fits }]) => all.filter(fits).length >= Math.min(most, 2),
  );
  const [changeKind, { line, fits, isMet }] = random.prefer(
    possible,
    ([name]) => isNew(name) || (name === 'grant' && isNew('revoke')) || (name === 'shutdown' && isNew('start')),
  );
  const expected = (typed: string, meant: readonly SimulatedGuest[]) => ({
    changeKind,
    text: line.replace('GUESTS', typed),
    vmids: meant.map(({ vmid }) => vmid),
    isMet,
  });
  if (most > 1 && random.chance(0.35)) {
    const [tag, pool] = [random.pick(['dev', 'dev', 'web', 'data']), random.pick(['web', 'data'])];
    const tagged = all.filter((guest) => tagsOf(guest).includes(tag));
    const pooled = all.filter(({ vmid }) => pools.get(pool)?.vms.includes(vmid));
    return random.chance(0.6) ? expected(`tag:${tag}`, tagged) : expected(`pool:${pool}`, pooled);
  }
  const [left, listed] = [all.filter(fits), [] as SimulatedGuest[]];
  while (listed.length < most && left.length > 0) listed.push(...left.splice(random.below(left.length), 1));
  const words = listed.map(({ config, vmid }) => random.pick([vmid, vmid, config['hostname'] ?? config['name']]));
  return expected(words.join(), listed);
}

const SOURCE = 'rpool/media';

/** Root lists the mount `media` on every node. */
export function listMount(simulator: Simulator): void {
  for (const node of simulator.nodes) {
    simulator.disks.addDataset(node, SOURCE);
    const agent = simulator.nodeProgram(node);
    agent.config = {
      ...agent.config!,
      mounts: [{ name: 'media', source: `/${SOURCE}`, path: '/mnt/media', readOnly: false, shared: false }],
    };
  }
}

export const mountChange = (vmid: number, node: string): ExpectedChange => ({
  text: `ct create media${vmid} node:${node} vmid:${vmid} mount:media`,
  vmids: [vmid],
  isMet: ({ config }) => Object.values(config).filter((line) => `${line}`.startsWith(`/${SOURCE},`)).length === 1,
});
