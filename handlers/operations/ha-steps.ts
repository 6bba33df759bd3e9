import {
  type ApiCall,
  type NodeCall,
  type PlannedStep,
  type Probe,
  RUN_MARKER,
  type UndoCall,
} from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { nodeCall } from '../../src/core/verbs/call.ts';

/**
 * These steps change HA's configuration. The API wants Sys.Console on / for that, which is a shell on every node. So if
 * the bot's token lacks it, the node program makes the change. All values are absolute, so a repeat changes nothing.
 */

/** The node whose program makes the change. If it is undefined, the API is called. */
export type HaExecutingNode = Pick<NodeCall, 'cluster' | 'node'> | undefined;

export interface HaSettings {
  readonly state?: string;
  /** Only Proxmox VE 9 has it for each guest. In 8 it belongs to the group. */
  readonly failback?: boolean;
  /** Only Proxmox VE 8 has groups. Null takes the guest out of its group. */
  readonly group?: string | null;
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

export interface WantedHaGroup {
  readonly name: string;
  /** If this is undefined, the group is removed. */
  readonly nodes?: string;
  readonly strict: boolean;
  readonly failback: boolean;
  /** The group exists already. */
  readonly there: boolean;
}

interface ProbedCall {
  readonly call: ApiCall | NodeCall;
  readonly probe: Probe;
}

type HaProbe = Extract<Probe, { readonly kind: 'ha-entry' }>;

const bit = (value: boolean): string => (value ? '1' : '0');

function viaNode(call: NodeCall): ProbedCall {
  return { call, probe: { kind: 'node-verb', call } };
}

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

/** Splits a service id such as `ct:103` into the arguments of the node program. */
const guestArgs = (sid: string) => ({ type: sid.slice(0, 2), vmid: Number(sid.slice(3)) });

function settingsAsParams({ state, failback, group }: HaSettings): Readonly<Record<string, string>> {
  const params: Record<string, string> = {};
  if (state !== undefined) params['state'] = state;
  if (failback !== undefined) params['failback'] = bit(failback);
  if (group !== undefined) params['group'] = group ?? '';
  return params;
}

const settingsAsArgs = ({ state, failback, group }: HaSettings) => ({
  state,
  failback,
  group: group === null ? '' : group,
});

export function addToHaCall(
  sid: string,
  settings: HaSettings & { readonly state: string },
  node: HaExecutingNode,
): ProbedCall {
  if (node)
    return viaNode(
      nodeCall(node, 'ha.add', {
        ...guestArgs(sid),
        ...settingsAsArgs(settings),
        state: settings.state,
        marker: RUN_MARKER,
      }),
    );
  const want = settingsAsParams(settings);
  return viaApi('POST', 'resources', sid, { sid, ...want, comment: RUN_MARKER }, want);
}

export function setHaResourceCall(sid: string, settings: HaSettings, node: HaExecutingNode): ProbedCall {
  if (node) return viaNode(nodeCall(node, 'ha.set', { ...guestArgs(sid), ...settingsAsArgs(settings) }));
  const want = settingsAsParams(settings);
  const { group, ...withoutGroup } = want;
  if (group === '') return viaApi('PUT', 'resources', sid, { ...withoutGroup, delete: 'group' }, want);
  return viaApi('PUT', 'resources', sid, want, want);
}

export function removeFromHaCall(sid: string, node: HaExecutingNode): ProbedCall {
  if (node) return viaNode(nodeCall(node, 'ha.remove', guestArgs(sid)));
  return viaApi('DELETE', 'resources', sid, {}, null);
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
