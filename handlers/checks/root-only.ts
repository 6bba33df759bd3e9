import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestSetup, GuestType, PassthroughDevice } from '../../src/core/cluster/guests.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { tokenHasPrivilege } from '../operations/token-rights.ts';
import { isRestore, type PlannedRestore, readPlannedRestores } from './changes/restores.ts';

/**
 * Some guests Proxmox does not restore for a token at all (pve-container 6.1, qemu-server 9.2, source). A hook script,
 * features, the devices of a container and the `args` of a VM come back unchecked.
 */
export const rootOnlyCheck = defineCheck({
  name: 'root-only',
  kinds: ['create', 'replace'],
  concerns: isRestore,
  async inspect(changes, context) {
    const restores = await readPlannedRestores(changes, context);
    return { risks: (await Promise.all(restores.map((restore) => rootOnlyDangers(restore, context)))).flat() };
  },
});

async function rootOnlyDangers(restore: PlannedRestore, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { archived, asRoot, change, present } = restore;
  const { type, vmid } = change;
  // A container that is privileged already may stay so.
  const staysPrivileged = type === 'lxc' && present?.unprivileged === false;
  if (!staysPrivileged) {
    const why = await whyTokenCannotRestore(type, archived.setup, context, archived.hardwareRandom);
    if (why) fail('no-privilege', { what: context.what, why, next: asRoot });
  }
  const whyNoWayBack = present && (await whyTokenCannotRestore(type, present, context));
  if (!whyNoWayBack) return [];
  return [
    {
      code: 'root-way-back',
      says: `The bot may be unable to bring the guest’s present state back. ${whyNoWayBack}.`,
      vmid,
    },
  ];
}

export async function whyTokenCannotRestore(
  type: GuestType,
  { devices = [], unprivileged }: GuestSetup,
  context: CheckContext,
  hardwareRandom = false,
): Promise<string | undefined> {
  if (type === 'lxc') {
    if (unprivileged || (await tokenHasPrivilege(context, 'Sys.Modify', '/'))) return undefined;
    return 'The guest is a privileged container, and only an admin of Proxmox may restore one';
  }
  const allDevices = [...devices];
  if (hardwareRandom) allDevices.push({ key: 'rng0', mapping: 'hwrng' });
  for (const device of allDevices) {
    const why = await whyDeviceNeedsRoot(device, context);
    if (why) return why;
  }
  return undefined;
}

/** The right to use a mapped device lies below these paths. Proxmox asks nothing about other devices, such as serial ports. */
const MAPPING_PATHS: Readonly<Record<string, string>> = {
  hostpci: '/mapping/pci',
  usb: '/mapping/usb',
  virtiofs: '/mapping/dir',
  rng: '/mapping',
};

async function whyDeviceNeedsRoot(
  { key, mapping }: PassthroughDevice,
  context: CheckContext,
): Promise<string | undefined> {
  const folder = MAPPING_PATHS[key.replace(/\d+$/, '')];
  if (folder === undefined) return undefined;
  if (mapping === undefined)
    return `The guest has a device of its node (${key}), and only root may restore or clone that`;
  const path = `${folder}/${mapping}`;
  if (await tokenHasPrivilege(context, 'Mapping.Use', path)) return undefined;
  return `The guest has a device of its node (${key}), and the bot's token lacks Mapping.Use on ${path}`;
}
