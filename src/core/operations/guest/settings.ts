import { z } from 'zod';
import { configureChange } from '../../changes/common-changes.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import { type DiskSize, settingAtNextStart } from '../../cluster/guest-settings.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import type { ApiCall, GuestType, Plan, PlannedStep, Probe } from '../../plans/plan.ts';
import type { RunRecord } from '../../plans/request.ts';
import { apiPath } from '../../pve/api-path.ts';
import { guestTypeAndVmid } from '../../pve/api-reads.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { isSameSetting } from '../../pve/stored-setting.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { nodeOfGuest, vmidWord, wordOr } from '../by-hand.ts';
import { fetchGuestSettings, probeAnswer, readWhereGuestIs } from '../lookups.ts';
import type { Operation } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';
import { settingsParams } from './config.ts';

/** A running guest may get these settings only at its next start. They are absolute, so a repeat changes nothing. */

declare module '../../plans/probe.ts' {
  interface Probes {
    /** Each key has its value, now or from the next start on. An empty text stands for the default. */
    'guest-settings': GuestLocation & { readonly values: { readonly [key: string]: string } };
  }
}

/** The keys are those of the guest's configuration. Null restores the default. */
export type SizeSettings = Readonly<Record<string, number | null>>;

type SettingLines = Readonly<Record<string, string | number | null>>;

/**
 * For these keys, the step or its undo only drops a pending value. Deleting a key that a running container does not
 * have yet leaves it pending (VE 9.2.11).
 */
interface RevertedKeys {
  readonly byStep?: readonly string[];
  readonly byUndo?: readonly string[];
}

/** The wait afterwards reads which of the settings a running guest gets only at its next start. */
export function settingsStep(
  name: string,
  guest: GuestRef,
  after: SettingLines,
  before: SettingLines,
  { byStep = [], byUndo = [] }: RevertedKeys = {},
): PlannedStep<ApiCall> {
  const { call, probe } = writeSettings(guest, after, byStep);
  const names = Object.keys(after).join(', ');
  return {
    name,
    says: `Changing ${names} of ${guestLabel(guest)}`,
    call,
    probe,
    repeat: 'refused',
    settle: { probe, seconds: 20 },
    undo: [{ says: `Setting the old ${names} again`, ...writeSettings(guest, before, byUndo), needsMarker: false }],
  };
}

/** The keys that Proxmox showed as pending after that step, if the run has seen them. */
export function keysPendingAfter({ steps }: Pick<Plan, 'steps'>, run: RunRecord): readonly string[] | undefined {
  const step = steps.find(({ probe }) => probe.kind === 'guest-settings');
  return pendingSchema.safeParse(run.steps.find(({ name }) => name === step?.name)?.result).data?.waiting;
}

const pendingSchema = z.object({ waiting: z.array(z.string()) });

function writeSettings(
  { node, type, vmid }: GuestRef,
  lines: SettingLines,
  reverted: readonly string[],
): { readonly call: ApiCall; readonly probe: Probe } {
  const params = settingsParams(Object.fromEntries(Object.entries(lines).filter(([key]) => !reverted.includes(key))));
  if (reverted.length > 0) params['revert'] = reverted.join(',');
  const values = Object.fromEntries(Object.entries(lines).map(([key, value]) => [key, String(value ?? '')]));
  return {
    call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params },
    probe: { kind: 'guest-settings', node, type, vmid, values },
  };
}

/**
 * Replaces what a clone has inherited, before its first start. The keys carry the marker of the run, so the probe cannot
 * mistake those of the template for them.
 */
export function configureCloneStep(
  vm: GuestRef,
  values: Readonly<Record<string, string>>,
  removed: readonly string[],
): PlannedStep<ApiCall> {
  const { node, type, vmid } = vm;
  const params = removed.length > 0 ? { ...values, delete: removed.join(',') } : values;
  const probed = Object.entries(values).filter(([key]) => ['ciuser', 'ipconfig0', 'sshkeys'].includes(key));
  const unset = removed.map((key) => [key, ''] as const);
  return {
    name: 'settings',
    says: `Giving ${guestLabel(vm)} its own address, keys and settings`,
    call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params },
    probe: { kind: 'guest-settings', node, type, vmid, values: Object.fromEntries([...probed, ...unset]) },
    repeat: 'refused',
    goesWith: 'create',
    own: true,
  };
}

interface NewSizes {
  readonly cores?: number;
  readonly memory?: number;
  readonly swap?: number;
  readonly disk?: DiskSize;
  readonly volume?: string;
}

const resizeByHand =
  (type: GuestType) =>
  ({ cores, memory, swap, disk, volume }: NewSizes, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    const settings = Object.entries({ cores, memory, swap }).flatMap(([key, value]) =>
      value === undefined ? [] : `--${key} ${value}`,
    );
    const lines: string[] = [];
    if (settings.length > 0) lines.push(`${GUEST_TOOL[type]} set ${vmid} ${settings.join(' ')}`);
    if (disk) lines.push(growDiskLine(type, vmid, disk, volume));
    if (lines.length === 0) return { does: `resize ${vmid}`, inProxmox: 'under Resources or Hardware of the guest' };
    const caution = disk && 'Proxmox cannot make a disk smaller again.';
    return { does: `resize ${vmid}`, on: nodeOfGuest(facts), caution, lines };
  };

/** The tools take the key of a disk, and not its path inside the guest. */
function growDiskLine(type: GuestType, vmid: string, { mib, more }: DiskSize, volume: string | undefined): string {
  const amount = mib % 1024 === 0 ? `${mib / 1024}G` : `${mib}M`;
  const size = more ? `+${amount}` : amount;
  const key = volume?.startsWith('/') ? undefined : volume;
  if (type === 'qemu') return `qm disk resize ${vmid} ${wordOr('DISK', key)} ${size}`;
  const isRoot = volume === undefined || volume === '/';
  return `pct resize ${vmid} ${isRoot ? 'rootfs' : wordOr('DISK', key)} ${size}`;
}

export const CHANGE_SETTINGS = {
  steps: { settingsStep, configureCloneStep },
  undo: ['guest-settings'],
  privileges: [guestPrivileges('VM.Config.CPU', 'VM.Config.Memory')],
  byHand: resizeByHand,
  changes({ vmid, values }) {
    const changesCard = Object.keys(values).some((key) => /^net\d+$/.test(key));
    return [configureChange({ vmid, values }, changesCard)];
  },
  guard: null,
  proof: 'state',
  mayLeaveNoTask: true,
  /** Who changed the settings is not recorded. `result` names those that wait for the next start, which is no failure. */
  async probe(cluster, wanted) {
    const found = await readWhereGuestIs(cluster, wanted, fetchGuestSettings);
    const guest = guestTypeAndVmid(wanted.type, wanted.vmid);
    if (!found) return probeAnswer('unknown', `${guest} is not there`);
    const { seen: settings } = found;
    const keys = Object.keys(wanted.values);
    const evidence = `${guest} has ${keys.map((key) => `${key} ${settingAtNextStart(settings, key) ?? '(default)'}`).join(', ')}`;
    if (keys.some((key) => !isSameSetting(key, settingAtNextStart(settings, key) ?? '', wanted.values[key] ?? '')))
      return probeAnswer('absent', evidence);
    const waiting = keys.filter((key) => settings.get(key)?.next !== undefined);
    const already = { ...probeAnswer('already', evidence), result: { waiting } };
    // A value that Proxmox has refused is pending too, and only its answer tells the two apart.
    return waiting.length > 0 ? { ...already, again: true } : already;
  },
} satisfies Operation<'guest-settings'>;
