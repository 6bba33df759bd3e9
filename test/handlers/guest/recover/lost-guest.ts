import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { type Around, planOf } from '../../../support/commands/call-command.ts';
import { backup, type FakeWorld, fourNodes, NOW, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf } from '../../../support/commands/fake-nodes.ts';

/** Guest 117 of ovh2 has no replica, and a backup that is ten hours old. These plan its recovery without a bot. */

export const ROOTFS = 'local-zfs:subvol-117-disk-0';
export const MAC = 'BC:24:11:00:01:17';
export const DIGEST = 'a'.repeat(40);
export const SECONDS = NOW / 1000;

type Config = Readonly<Record<string, string>>;

export const CONTAINER: Config = {
  hostname: 'wiki',
  unprivileged: '1',
  onboot: '1',
  rootfs: `${ROOTFS},size=8G`,
  net0: `name=eth0,bridge=vmbr0,hwaddr=${MAC},ip=10.1.0.117/24`,
};

export const VM: Config = {
  name: 'wiki',
  onboot: '1',
  scsi0: 'local-zfs:vm-117-disk-0,size=8G',
  net0: `virtio=${MAC},bridge=vmbr0`,
};

export interface Outage {
  readonly config?: Config;
  /** With `empty` or `failed`, ovh2 is up, and has lost only the guest's disks. */
  readonly pool?: 'empty' | 'failed';
  readonly options?: Config;
  readonly arrange?: (world: FakeWorld) => unknown;
  readonly around?: Around;
  readonly program?: Partial<NodeReader>;
}

export const volidOf = ({ config = CONTAINER }: Outage): string =>
  `backups:backup/vzdump-${'rootfs' in config ? 'lxc' : 'qemu'}-117-2026_11_15-04_02_11.tar.zst`;

export function worldAfter(outage: Outage): { world: FakeWorld; around: Around } {
  const { config = CONTAINER, pool, arrange, program } = outage;
  const world = fourNodes();
  const type = 'rootfs' in config ? 'lxc' : 'qemu';
  const raw = Object.entries(config).flatMap(([key, line]) => (/^lxc\d/.test(key) ? line : []));
  const setup = parseGuestSetup({ ...config, lxc: raw.join('\n') });
  const guest = { vmid: 117, name: 'wiki', node: 'ovh2', type, status: 'stopped', ...setup } as const;
  world.guests = world.guests.map((other) => (other.vmid === 117 ? guest : other));
  world.backups = [backup(117, 10, { volid: volidOf(outage) })];
  world.permissions['/']?.push('SDN.Use');
  if (pool) world.disksOn = { 117: [] };
  else withNodesOff(world, 'ovh2');
  if (pool === 'failed') {
    world.failedThinPools = { ovh2: ['local-zfs'] };
    const asFailedThinPool = { type: 'lvmthin', free: 1e12, total: 1e12 };
    world.storages['ovh2'] = world.storages['ovh2']!.map((one) =>
      one.id === 'local-zfs' ? { ...one, ...asFailedThinPool } : one,
    );
  }
  arrange?.(world);
  const nodes = fakeNodes(pool ? ['ovh2', 'ovh4'] : ['ovh4'], {
    lostGuest: async () => ({ quorate: true, member: pool !== undefined, config, digest: DIGEST }),
    zfsSnapshots: async () => zfsOf([], 117),
    dryRun: async () => ({ would: [] }),
    ...program,
  });
  const fenced = pool ? {} : { outage: { fencedAt: SECONDS - 600, aliveAt: SECONDS - 720 } };
  return { world, around: { nodes, ...fenced, ...outage.around } };
}

export function recovering(outage: Outage = {}) {
  const { world, around } = worldAfter(outage);
  const command = 'rootfs' in (outage.config ?? CONTAINER) ? 'ct recover' : 'vm recover';
  return planOf(command, { vmid: '117', ...outage.options }, world, around);
}

export const stepNames = ({ steps }: Pick<Plan, 'steps'>): string => steps.map(({ name }) => name).join();

export const stepOf = ({ steps }: Pick<Plan, 'steps'>, name: string) => steps.find((step) => step.name === name);

/** Resolves the names of the steps, or the refusal with its next step. */
export const outcomeOf = (outage: Outage): Promise<string> => wordsOf(recovering(outage).then(stepNames));

export const wordsOf = (outcome: Promise<string>): Promise<string> =>
  outcome.catch((error) => {
    if (!(error instanceof Failed)) throw error;
    const { why, next } = plainFailure(error.failure);
    return `${why}. Next: ${next}`;
  });

export const RESTORED = 'hold,aside,restore,contents,keep,start';

export function changeGuest(world: FakeWorld, change: Partial<FakeWorld['guests'][number]>): void {
  world.guests = world.guests.map((guest) => (guest.vmid === 117 ? { ...guest, ...change } : guest));
}

/** The guest is planned as the only one of several. */
export const AMONG_SEVERAL: PlanContext['joint'] = {
  vmids: [117],
  changes: Promise.resolve([]),
  inTurn: (choose) => choose([]),
  afterOthers: async () => [],
};
