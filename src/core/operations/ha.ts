import { z } from 'zod';
import { asText } from '../basics/json.ts';
import type { PlanChange } from '../changes/change.ts';
import { haChange } from '../changes/common-changes.ts';
import { haRuleChange } from '../changes/ha-rule-change.ts';
import type { GuestLocation } from '../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../commands/by-hand.ts';
import { type HaSetup, haSid } from '../ha/ha.ts';
import { type ApiCall, type NodeCall, type PlannedStep, type Probe, RUN_MARKER, type UndoCall } from '../plans/plan.ts';
import type { ProbeOfKind } from '../plans/probe.ts';
import { apiPath } from '../pve/api-path.ts';
import { apiReads } from '../pve/api-reads.ts';
import { GUEST_NOUN } from '../pve/type-words.ts';
import { quoteForShell } from '../text/shell-word.ts';
import { nodeCall } from '../verbs/call.ts';
import { ANY_NODE, vmidWord } from './by-hand.ts';
import { hasMarkOfRun } from './evidence.ts';
import { probeAnswer, unlessNotFound } from './lookups.ts';
import type { Condition, Operation } from './operation.ts';

/**
 * These steps change HA's configuration. The API wants Sys.Console on / for that, which is a shell on every node. So no
 * role has it, and the node program makes the change where the token may not. All values are absolute, so a repeat
 * changes nothing.
 */

declare module '../plans/probe.ts' {
  interface Probes {
    /** An entry of HA's configuration has at least the settings in `want`, or is gone if that is null. */
    'ha-entry': {
      readonly of: 'resources' | 'rules' | 'groups';
      /** `ct:103`, or the name of a rule or group. */
      readonly id: string;
      readonly want: { readonly [setting: string]: string } | null;
    };
    'ha-stopped': { readonly sid: string };
  }
}

/** The node whose program makes the change. If it is undefined, the API is called. */
export type HaExecutingNode = Pick<NodeCall, 'cluster' | 'node'> | undefined;

export interface HaSettings {
  readonly state?: string;
  /** Only Proxmox VE 9 has it for each guest. In 8 it belongs to the group. */
  readonly failback?: boolean;
  /** Whether the load balancer of Proxmox VE 9.2 may move the guest. */
  readonly rebalance?: boolean;
  /** Only Proxmox VE 8 has groups. Null takes the guest out of its group. */
  readonly group?: string | null;
}

/** These settings let HA move a guest whose node is well. */
export type HaSwitch = 'failback' | 'rebalance';

interface ProbedCall {
  readonly call: ApiCall | NodeCall;
  readonly probe: Probe;
}

type HaGuest = Pick<GuestLocation, 'type' | 'vmid'>;

const guestArgs = ({ type, vmid }: HaGuest) => ({ type: GUEST_NOUN[type], vmid });

const settingsAsArgs = ({ state, failback, group }: HaSettings) => ({
  state,
  failback,
  group: group === null ? '' : group,
});

export function addToHaCall(
  guest: HaGuest,
  settings: HaSettings & { readonly state: string },
  node: HaExecutingNode,
): ProbedCall {
  if (node)
    return viaNode(
      nodeCall(node, 'ha.add', {
        ...guestArgs(guest),
        ...settingsAsArgs(settings),
        state: settings.state,
        marker: RUN_MARKER,
      }),
    );
  const want = settingsAsParams(settings);
  return viaApi('POST', 'resources', haSid(guest), { sid: haSid(guest), ...want, comment: RUN_MARKER }, want);
}

function viaNode(call: NodeCall): ProbedCall {
  return { call, probe: { kind: 'node-verb', call } };
}

type HaProbe = ProbeOfKind<'ha-entry'>;

function viaApi(
  method: ApiCall['method'],
  collection: HaProbe['of'],
  id: string,
  params: ApiCall['params'],
  want: HaProbe['want'],
): ProbedCall {
  const segments = ['cluster', 'ha', collection];
  if (method !== 'POST') segments.push(id);
  return {
    call: { method, path: apiPath(...segments), params },
    probe: { kind: 'ha-entry', of: collection, id, want },
  };
}

const bit = (value: boolean): string => (value ? '1' : '0');

function settingsAsParams({ state, failback, rebalance, group }: HaSettings): Readonly<Record<string, string>> {
  const params: Record<string, string> = {};
  if (state !== undefined) params['state'] = state;
  if (failback !== undefined) params['failback'] = bit(failback);
  if (rebalance !== undefined) params['auto-rebalance'] = bit(rebalance);
  if (group !== undefined) params['group'] = group ?? '';
  return params;
}

export function setHaResourceCall(guest: HaGuest, settings: HaSettings, node: HaExecutingNode): ProbedCall {
  if (node)
    return viaNode(
      nodeCall(node, 'ha.set', { ...guestArgs(guest), ...settingsAsArgs(settings), rebalance: settings.rebalance }),
    );
  const want = settingsAsParams(settings);
  const { group, ...withoutGroup } = want;
  if (group === '') return viaApi('PUT', 'resources', haSid(guest), { ...withoutGroup, delete: 'group' }, want);
  return viaApi('PUT', 'resources', haSid(guest), want, want);
}

export function removeFromHaCall(guest: HaGuest, node: HaExecutingNode): ProbedCall {
  if (node) return viaNode(nodeCall(node, 'ha.remove', guestArgs(guest)));
  return viaApi('DELETE', 'resources', haSid(guest), {}, null);
}

export interface WantedHaRule {
  readonly name: string;
  /** All guests that the rule is to have. Without any, the rule is removed. */
  readonly guests: readonly string[];
  /** The nodes with their priorities: `ovh1:2,ovh3:1`. */
  readonly nodes: string;
  readonly strict: boolean;
  /** The rule exists already. */
  readonly there: boolean;
}

export function setHaRuleCall(
  { name, guests, nodes, strict, there: exists }: WantedHaRule,
  node: HaExecutingNode,
): ProbedCall {
  if (guests.length === 0) {
    if (node) return viaNode(nodeCall(node, 'ha.rule', { rule: name, guests }));
    return viaApi('DELETE', 'rules', name, {}, null);
  }
  if (node) return viaNode(nodeCall(node, 'ha.rule', { rule: name, guests, nodes, strict }));
  const want = { resources: guests.join(','), nodes, strict: bit(strict) };
  // Without the type, Proxmox knows none of the other settings.
  const params = { type: 'node-affinity', ...want };
  if (exists) return viaApi('PUT', 'rules', name, params, want);
  return viaApi('POST', 'rules', name, { rule: name, ...params }, want);
}

export interface WantedHaGroup {
  readonly name: string;
  /** If this is undefined, the group is removed. */
  readonly nodes?: string;
  readonly strict: boolean;
  readonly failback: boolean;
  /** The group exists already. */
  readonly there: boolean;
}

export function setHaGroupCall(
  { name, nodes, strict, failback, there: exists }: WantedHaGroup,
  node: HaExecutingNode,
): ProbedCall {
  if (nodes === undefined) {
    if (node) return viaNode(nodeCall(node, 'ha.group', { group: name }));
    return viaApi('DELETE', 'groups', name, {}, null);
  }
  if (node) return viaNode(nodeCall(node, 'ha.group', { group: name, nodes, strict, failback }));
  const want = { nodes, restricted: bit(strict), nofailback: bit(!failback) };
  if (exists) return viaApi('PUT', 'groups', name, want, want);
  return viaApi('POST', 'groups', name, { group: name, ...want }, want);
}

export function haStep(
  name: string,
  says: string,
  work: ProbedCall,
  undo?: { readonly says: string; readonly work: ProbedCall },
): PlannedStep {
  const step: PlannedStep = { name, says, ...work, repeat: 'refused' };
  if (!undo) return step;
  const undoCall: UndoCall = { says: undo.says, ...undo.work, needsMarker: false };
  return { ...step, undo: [undoCall] };
}

const HA_PAGE = 'Datacenter → HA';

/** HA does not check whether a node has the disks, so its nodes have to be chosen with it. */
export const addToHaByHand = (): ByHand => ({ does: 'add the guest to HA and choose its nodes', inProxmox: HA_PAGE });

export const removeFromHaByHand = (_options: unknown, facts: ByHandFacts): ByHand => ({
  does: `take ${vmidWord(facts)} out of HA`,
  on: ANY_NODE,
  lines: [`ha-manager remove ${serviceId(facts)}`],
});

/** `ha-manager` takes a bare vmid as well. */
function serviceId(facts: ByHandFacts): string {
  const type = facts.guest?.type;
  return type ? `${GUEST_NOUN[type]}:${vmidWord(facts)}` : vmidWord(facts);
}

interface HaChange {
  /** In the order of preference. Nodes of one rank share a list. */
  readonly nodes?: readonly (readonly string[])[];
  readonly strict?: boolean;
  readonly failback?: boolean;
  readonly rebalance?: boolean;
  readonly state?: string;
}

function setHaByHand({ nodes, strict, failback, rebalance, state }: HaChange, facts: ByHandFacts): ByHand {
  const vmid = vmidWord(facts);
  const changesNodes = nodes !== undefined || strict !== undefined;
  const isOneSetting =
    !changesNodes && [failback, rebalance, state].filter((value) => value !== undefined).length === 1;
  if (isOneSetting && failback !== undefined) return switchByHand('failback', failback, facts);
  if (isOneSetting && rebalance !== undefined) return switchByHand('rebalance', rebalance, facts);
  if (strict && nodes?.length && (failback ?? rebalance ?? state) === undefined)
    return { does: `allow ${vmid} only on ${nodes.flat().join(' and ')}`, inProxmox: HA_PAGE };
  if (!isOneSetting || state === undefined) {
    return { does: `change HA of ${vmid}`, inProxmox: HA_PAGE };
  }
  const line = `ha-manager set ${serviceId(facts)} --state ${quoteForShell(state)}`;
  return { does: `set ${vmid} to ${state} in HA`, on: ANY_NODE, lines: [line] };
}

const MOVES_HOME = 'HA may then move it back, which overwrites the disks there: first copy out what only they have.';

export const HA_SWITCH_NAMES: Readonly<Record<HaSwitch, string>> = {
  failback: 'HA failback',
  rebalance: 'HA auto-rebalance',
};

/** `sid` may be a bare vmid. */
function groupOf(sid: string, setup: HaSetup | undefined) {
  if (setup?.kind !== 'groups') return undefined;
  return setup.rules.find(({ guests }) => guests.some((member) => member === sid || member.endsWith(`:${sid}`)));
}

/** On Proxmox VE 9 failback is a setting of the guest. On 8 it is one of its group, with the opposite sense. */
export function haSwitchLine(sid: string, setting: HaSwitch, isOn: boolean, setup: HaSetup | undefined) {
  if (setting === 'rebalance') return `ha-manager set ${sid} --auto-rebalance ${bit(isOn)}`;
  if (setup?.kind === 'rules') return `ha-manager set ${sid} --failback ${bit(isOn)}`;
  const group = groupOf(sid, setup);
  return group && `ha-manager groupset ${quoteForShell(group.name)} --nofailback ${bit(!isOn)}`;
}

function switchByHand(setting: HaSwitch, isOn: boolean, facts: ByHandFacts): ByHand {
  const sid = serviceId(facts);
  const does = `${isOn ? 'allow' : 'stop'} the ${HA_SWITCH_NAMES[setting]} of ${vmidWord(facts)}`;
  const line = haSwitchLine(sid, setting, isOn, facts.haSetup);
  if (line === undefined) return { does, inProxmox: HA_PAGE };
  const isShared = (groupOf(sid, facts.haSetup)?.guests.length ?? 0) > 1;
  const cautions = [isOn && MOVES_HOME, isShared && 'This applies to every guest of that HA group.'];
  return { does, on: ANY_NODE, caution: cautions.filter(Boolean).join(' ') || undefined, lines: [line] };
}

const Entry = z.record(z.string(), z.unknown());

export const CHANGE_HA = {
  steps: { haStep },
  undo: ['ha-entry'],
  privileges: [],
  byHand: setHaByHand,
  changes: (probe, { call }) => [haEntryChange(probe, call)],
  guard: null,
  proof: 'state',
  /** Who changed an entry is not recorded; only one that we made has our mark. */
  async probe(cluster, { of: collection, id, want }, trace) {
    const entry = await unlessNotFound(cluster.read(apiReads.haEntry(collection, id), Entry));
    if (!entry) return probeAnswer(want ? 'absent' : 'already', `HA has no ${id}`);
    if (!want) return probeAnswer('absent', `HA still has ${id}`);
    const differing = Object.keys(want).filter((key) => normalise(key, entry[key]) !== normalise(key, want[key]));
    if (differing.length > 0) return probeAnswer('absent', `${id} has other settings in HA: ${differing.join(', ')}`);
    const comment = typeof entry['comment'] === 'string' ? entry['comment'] : '';
    return probeAnswer(hasMarkOfRun(comment, trace) ? 'done' : 'already', `HA has ${id} as wanted`);
  },
} satisfies Operation<'ha-entry'>;

/** HA takes up a requested state only in its next round. */
export const HA_STOPPED = {
  onlyWaits: true,
  async probe(cluster, { sid }) {
    const state = (await cluster.freshReader().haServices()).find((service) => service.sid === sid)?.crmState;
    return probeAnswer(state === 'stopped' ? 'done' : 'absent', `the state of ${sid} in HA is ${state ?? 'unknown'}`);
  },
} satisfies Condition<'ha-stopped'>;

/** Proxmox leaves these settings out when they have their default. */
const DEFAULTS: Readonly<Record<string, string>> = { state: 'started', failback: '1', 'auto-rebalance': '1' };

const LIST_KEYS = new Set(['nodes', 'resources']);

/**
 * Values are compared in one spelling: lists come back in another order than they were sent, and a priority of 0 is
 * left out.
 */
function normalise(key: string, value: unknown): string {
  const text = value === undefined || value === null ? (DEFAULTS[key] ?? '') : asText(value);
  if (LIST_KEYS.has(key))
    return text
      .split(/[,;\s]+/)
      .map((item) => item.replace(/:0$/, ''))
      .sort()
      .join();
  if (text === 'enabled') return 'started';
  if (text === '0') return '';
  return text;
}

function haEntryChange({ of, id, want }: ProbeOfKind<'ha-entry'>, call: ApiCall | undefined): PlanChange {
  if (of === 'rules')
    return haRuleChange(id, want?.['nodes'], want?.['strict'] === '1', want?.['resources']?.split(','));
  if (of === 'groups') return haRuleChange(id, want?.['nodes'], want?.['restricted'] === '1');
  const vmid = Number(id.split(':')[1]);
  if (want === null) return haChange({ how: 'remove', vmid });
  const { state, group } = want;
  const isOn = (key: string) => (want[key] === undefined ? undefined : want[key] === '1');
  const how = call?.method === 'POST' ? 'add' : 'set';
  return haChange({ how, vmid, state, group, failback: isOn('failback'), rebalance: isOn('auto-rebalance') });
}
