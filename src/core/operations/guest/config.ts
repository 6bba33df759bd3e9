import { configureChange } from '../../changes/common-changes.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import { asLiteralText } from '../../plans/placeholders.ts';
import { type ApiCall, type GuestType, type PlannedStep, type Probe, RUN_MARKER } from '../../plans/plan.ts';
import { apiPath } from '../../pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { isSameSetting } from '../../pve/stored-setting.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { nodeOfGuest, onItsNode, vmidWord, wordOr } from '../by-hand.ts';
import { answerWithoutGuest, describeSpot } from '../evidence.ts';
import { fetchGuestConfig, probeAnswer, readWhereGuestIs } from '../lookups.ts';
import type { Operation } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';

/** These settings take effect at once. Their values are absolute, so a repeat changes nothing. */

declare module '../../plans/probe.ts' {
  interface Probes {
    /** With `isPrefix`, the writer adds text after `value` that no plan may hold. */
    'guest-config': GuestLocation & { readonly key: string; readonly value: string; readonly isPrefix?: true };
  }
}

/** `params` may set more than the one key that is probed. */
export function setConfigKey(guest: GuestLocation, key: string, value: string | number, params = { [key]: value }) {
  const { node, type, vmid } = guest;
  const call: ApiCall = { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params };
  const probe: Probe = { kind: 'guest-config', node, type, vmid, key, value: String(value) };
  return { call, probe };
}

const setProtection = (guest: GuestRef, isOn: boolean) => ({
  says: `${isOn ? 'Setting' : 'Lifting'} the protection of ${guestLabel(guest)}`,
  ...setConfigKey(guest, 'protection', isOn ? 1 : 0),
});

export function protectionStep(guest: GuestRef, isOn: boolean): PlannedStep<ApiCall> {
  return { name: isOn ? 'protect' : 'unprotect', ...setProtection(guest, isOn), repeat: 'refused' };
}

/** Lifts the protection for this one step, if the guest has it. It is set again however the run ends. */
export function withProtectionLifted(
  guest: GuestRef & { readonly protection: boolean },
  step: PlannedStep,
): readonly PlannedStep[] {
  if (!guest.protection) return [step];
  const undo = [{ ...setProtection(guest, true), needsMarker: false }];
  return [
    { ...protectionStep(guest, false), undo, temporary: true },
    step,
    { ...protectionStep(guest, true), goesWith: 'unprotect' },
  ];
}

/** Proxmox keeps the name under another key for each type of guest. */
export const NAME_KEY = { lxc: 'hostname', qemu: 'name' } as const;

export function renameStep(guest: GuestRef, newName: string): PlannedStep<ApiCall> {
  const { name, type, vmid } = guest;
  return {
    name: 'rename',
    says: `Renaming ${vmid} ${name} to ${newName}`,
    ...setConfigKey(guest, NAME_KEY[type], newName),
    repeat: 'refused',
    undo: [
      { says: `Renaming ${vmid} back to ${name}`, ...setConfigKey(guest, NAME_KEY[type], name), needsMarker: false },
    ],
  };
}

/** Proxmox counts the name of a container among its network settings. */
export const RENAME_CT_PRIVILEGES = [guestPrivileges('VM.Config.Network')];

export const renameByHand =
  (type: GuestType) =>
  ({ hostname }: { readonly hostname?: string }, facts: ByHandFacts): ByHand => {
    const flag = type === 'lxc' ? '--hostname' : '--name';
    const vmid = vmidWord(facts);
    return onItsNode(`rename ${vmid}`, facts, `${GUEST_TOOL[type]} set ${vmid} ${flag} ${wordOr('NAME', hostname)}`);
  };

/** A clone, or a container restored with `unique`, has the old addresses. Its notes show that this step is done. */
export function copyCardsStep(
  copy: GuestRef,
  cards: ApiCall['params'],
  description: string,
  notesFrom?: ApiCall['notesFrom'],
): PlannedStep<ApiCall> {
  const { call, probe } = setConfigKey(copy, 'description', description, { ...cards, description });
  return {
    name: 'network',
    says: `Giving ${guestLabel(copy)} its own network settings`,
    ...(notesFrom ? { call: { ...call, notesFrom }, probe: { ...probe, isPrefix: true } } : { call, probe }),
    repeat: 'refused',
    goesWith: 'restore',
    own: true,
  };
}

const SETTING_NAMES: Readonly<Record<string, string>> = { description: 'notes', onboot: 'start at boot' };
const ADDRESS_KEY = /^(net|ipconfig)\d+$/;

/** Neither the step nor its undo overwrites what somebody else has written in the meantime. */
export function replaceSettingStep(
  guest: GuestRef,
  key: string,
  values: { readonly before: string; readonly after: string },
): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const [before, after] = [asLiteralText(values.before), asLiteralText(values.after)];
  const replace = (old: string, value: string) => {
    const { call, probe } = setConfigKey(guest, key, value, settingsParams({ [key]: value }));
    return { call: { ...call, replaces: { node, type, vmid, key, value: old } }, probe };
  };
  const name = ADDRESS_KEY.test(key) ? 'address' : (SETTING_NAMES[key] ?? key);
  return {
    name: name.replaceAll(' ', '-'),
    says: `Changing ${name} of ${guestLabel(guest)}`,
    ...replace(before, after),
    repeat: 'refused',
    undo: [{ says: `Changing ${name} back`, ...replace(after, before), needsMarker: false }],
  };
}

/** Proxmox takes no empty value, so such a setting is deleted instead. */
export function settingsParams(values: Readonly<Record<string, string | number | null>>) {
  const params: Record<string, string | number> = {};
  const emptyKeys: string[] = [];
  for (const [key, value] of Object.entries(values)) {
    if (value === '' || value === null) emptyKeys.push(key);
    else params[key] = value;
  }
  if (emptyKeys.length > 0) params['delete'] = emptyKeys.join(',');
  return params;
}

const protectionByHand =
  (type: GuestType, isOn: boolean) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return {
      does: isOn ? `protect ${vmid}` : `lift the protection of ${vmid}`,
      on: nodeOfGuest(facts),
      lines: [`${GUEST_TOOL[type]} set ${vmid} --protection ${isOn ? 1 : 0}`],
    };
  };

export const CONFIGURE_GUEST = {
  steps: { protectionStep, renameStep, replaceSettingStep, copyCardsStep },
  undo: ['guest-config'],
  privileges: [guestPrivileges('VM.Config.Options')],
  byHand: protectionByHand,
  changes: ({ vmid, key, value }) => [configureChange({ vmid, values: { [key]: value } }, ADDRESS_KEY.test(key))],
  guard: null,
  proof: 'state',
  /** The value itself is the only trace of a change: who made it is not recorded. */
  async probe(cluster, wanted) {
    const found = await readWhereGuestIs(cluster, wanted, fetchGuestConfig);
    if (!found) return answerWithoutGuest(cluster, wanted, 'absent');
    // Proxmox leaves out keys that are not set; every one we switch is off by default.
    const value = found.seen[wanted.key] ?? (wanted.value === '0' ? '0' : '');
    const isSet = wanted.isPrefix ? value.startsWith(wanted.value) : isSameSetting(wanted.key, value, wanted.value);
    let shown = value || '(not set)';
    // Notes are long, and not for a log.
    if (wanted.key === 'description') shown = isSet ? 'the notes as wanted' : 'the notes of before';
    return probeAnswer(isSet ? 'already' : 'absent', `${describeSpot(found.spot)} has ${wanted.key}: ${shown}`);
  },
} satisfies Operation<'guest-config'>;

/** Whether a call writes the notes of an existing guest, where people keep passwords. Those of a new guest have our marker. */
export function writesOldNotes({ method, path = '', params = {} }: Partial<ApiCall>): boolean {
  const notes = params['description'];
  return method === 'PUT' && path.endsWith('/config') && typeof notes === 'string' && !notes.includes(RUN_MARKER);
}
