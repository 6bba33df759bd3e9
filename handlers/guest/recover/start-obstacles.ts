import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { LostGuest } from '../../../src/core/node-program/nodes.ts';
import { setConfigKey } from '../../../src/core/operations/guest/config.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import type { PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { isCdDrive, parsePropertyString } from '../../../src/core/pve/guest-config.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { devicesOfItsNode } from '../placement/hardware.ts';
import { NO_OBJECTION } from '../placement/verdict.ts';
import { checkCanBeRecoveredOn, setupOfLostGuest } from './guest-config.ts';
import type { GuestReplica } from './replicas.ts';

/** The new node may lack something that a guest needs. The plan empties CD drives, and leaves other changes to a person. */

export const EMPTY_DRIVE = 'none,media=cdrom';

/** The keys of the settings that may keep the guest from starting. */
export type StartObstacles = {
  readonly drives: readonly string[];
  readonly cards: readonly string[];
  /** Devices, folders and snippets of the old node. */
  readonly ties: readonly string[];
  /** The bridge of the new node, if it has only one. */
  readonly bridge?: string;
};

const DOUBTS: readonly PlanDangerCode[] = ['bridge-unknown', 'devices', 'medium', 'snippet', 'tied-to-node'];

export async function planAroundObstacles(
  guest: Guest,
  { node, guest: lost }: Pick<GuestReplica, 'node' | 'guest'>,
  context: PlanContext,
) {
  const { everything } = context;
  const judge = async (config: typeof lost.config) =>
    (await checkCanBeRecoveredOn([node], guest, { ...lost, config }, everything)).get(node) ?? NO_OBJECTION;
  const { against, risks } = await judge(lost.config);
  const lacks = (...codes: string[]) => against.some(({ code }) => codes.includes(code));
  const doubts = (code: PlanDangerCode) => risks.some((danger) => danger.code === code);
  const { volumes, snippets = [] } = setupOfLostGuest(lost);

  const loaded = volumes.filter(({ key, volid }) => volid !== 'none' && isCdDrive(key, lost.config[key] ?? ''));
  const missing = loaded.filter(({ key, volid }) => lacks(`medium:${volid}`, `medium:${key}`));
  // Proxmox changes no locked guest, and a missing privilege must not refuse the whole recovery.
  const mayEmpty = await tokenHasPrivilege(context, 'VM.Config.CDROM', `/vms/${guest.vmid}`, guest.pool);
  const emptied = mayEmpty && lost.config['lock'] === undefined ? missing : [];
  const steps = emptied.map(({ key, volid }) => emptyDriveStep({ ...guest, node }, key, volid));
  const media = emptied.map(({ volid }) => volid).join(', ');
  const says = `${node} lacks ${media}, so the CD drive is emptied. A VM that boots from its CD fails without it.`;
  const dangers: PlanDanger[] = emptied.length > 0 ? [{ code: 'may-not-boot', says }] : [];

  const rest = await judge({ ...lost.config, ...Object.fromEntries(emptied.map(({ key }) => [key, EMPTY_DRIVE])) });
  // Memory can be freed without changing the guest.
  if (rest.against.every(({ code }) => code === 'memory') && !DOUBTS.some(doubts)) return { steps, dangers };
  const cards = Object.entries(lost.config).filter(([, line]) => {
    const { bridge } = parsePropertyString(line);
    return bridge !== undefined && (lacks(`bridge:${bridge}`, `vlan:${bridge}`) || doubts('bridge-unknown'));
  });
  const bridges = answerOf(await attempt(() => everything.bridges(node)));
  const ties = [
    ...devicesOfItsNode(setupOfLostGuest(lost)),
    ...volumes.filter(({ key }) => lacks(`mount:${key}`)),
    ...snippets.filter(({ volid }) => lacks(`snippet:${volid}`) || doubts('snippet')),
  ];
  const obstacles: StartObstacles = {
    drives: keysOf((doubts('medium') ? loaded : missing).filter((drive) => !emptied.includes(drive))),
    cards: cards.map(([key]) => key).sort(),
    ties: keysOf(ties),
    bridge: bridges?.length === 1 && !lacks(`vlan:${bridges[0]!}`) ? bridges[0] : undefined,
  };
  return { steps, dangers, obstacles };
}

/** The snippets and devices that a restored guest may miss on its new node. Another backup would not help with those. */
export async function findTiesToOldNode(guest: Guest, node: string, lost: LostGuest, context: PlanContext) {
  const { snippets = [], devices = [] } = setupOfLostGuest(lost);
  if (snippets.length + devices.length === 0) return undefined;
  const ties = (await planAroundObstacles(guest, { node, guest: lost }, context)).obstacles?.ties ?? [];
  return ties.length > 0 ? ({ drives: [], cards: [], ties } satisfies StartObstacles) : undefined;
}

const keysOf = (settings: readonly { readonly key: string }[]) => [...new Set(settings.map(({ key }) => key))].sort();

/** It has no undo, since Proxmox inserts only an image that the node has. */
export const emptyDriveStep = (guest: Guest, key: string, volid: string): PlannedStep => ({
  name: `empty-${key}`,
  says: `Emptying the CD drive ${key} of ${guestLabel(guest)}`,
  ...setConfigKey(guest, key, EMPTY_DRIVE),
  repeat: 'refused',
  stays: `The CD drive ${key} of ${guestLabel(guest)} stays empty. It held ${volid}.`,
});
