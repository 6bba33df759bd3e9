import { type Effect, filePathIn, type NodeCall } from '../effects.ts';
import { fail } from '../failure.ts';
import { isPlaceholderName } from '../guest-logins.ts';
import { asText, type Json } from '../json.ts';
import { accessChangeByAccount, accessChangeByKeys } from './access-changes.ts';
import type { PlanChange } from './change.ts';
import {
  accessChange,
  configureChange,
  haChange,
  nooutChange,
  ON_ANOTHER_NODE,
  resizeDiskChange,
  WRITES_NO_CONFIG,
} from './common-changes.ts';
import { disruptive, routine } from './guest-actions.ts';
import { haRuleChange } from './ha-rule-change.ts';

/** This file lists what each verb of the node program changes. */

const guestOf = ({ cluster, args }: NodeCall) => ({ cluster, vmid: Number(args['vmid']) });
const textOf = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined);

const fileRestoreChanges = (call: NodeCall): readonly PlanChange[] => [
  {
    ...guestOf(call),
    kind: 'restore-file',
    path: filePathIn(call.args),
    inPlace: call.args['overwrite'] === true,
    from: call.archive ?? asText(call.args['from']),
    does: [],
    countsAs: [routine('file.restore')],
  },
];

function haResourceChanges(call: NodeCall, how: 'add' | 'set' | 'remove'): readonly PlanChange[] {
  const { state, group, failback } = call.args;
  const change = { ...guestOf(call), how, state: textOf(state), group: textOf(group) } as const;
  if (typeof failback === 'boolean') return [haChange({ ...change, failback })];
  return [haChange(change)];
}

function haRuleChanges({ args }: NodeCall): readonly PlanChange[] {
  const { rule, group, nodes, strict, guests } = args;
  const sids = Array.isArray(guests) ? guests.map(String) : undefined;
  return [haRuleChange(asText(rule ?? group), textOf(nodes), strict === true, sids)];
}

const WEB_SKIPS = { quorum: WRITES_NO_CONFIG, lock: 'only files of the proxy change, which a backup does not hinder' };

const proxyChanges = (call: NodeCall): readonly PlanChange[] => [
  { ...guestOf(call), kind: 'web', as: 'proxy', does: [], countsAs: [], skips: WEB_SKIPS },
];

function siteScriptChanges(call: NodeCall): readonly PlanChange[] {
  if (call.args['vmid'] === undefined)
    return [{ kind: 'node-script', node: call.node, does: [], skips: { quorum: WRITES_NO_CONFIG } }];
  return [{ ...guestOf(call), kind: 'run-script', does: [], countsAs: [], skips: { quorum: WRITES_NO_CONFIG } }];
}

/** A placeholder has no keys, so it changes nobody's access. It only comes with steps that do, in the same guest. */
function accountChanges(call: NodeCall, how: 'give' | 'end'): readonly PlanChange[] {
  return isPlaceholderName(asText(call.args['user'])) ? [] : [accessChange({ ...guestOf(call), how })];
}

const CHANGES_BY_VERB: Readonly<Record<string, (call: NodeCall, undoCall?: Effect) => readonly PlanChange[]>> = {
  'ceph.noout': ({ args }) => [nooutChange(args['on'] === true)],
  'ct.detach': (call) => [configureChange({ ...guestOf(call), values: {} })],
  'ct.features': (call) => [configureChange({ ...guestOf(call), values: { features: 'nesting=1,keyctl=1' } })],
  'ct.keys.set': (call, undoCall) => [accessChange({ ...guestOf(call), how: accessChangeByKeys(call, undoCall) })],
  'ct.ports': () => [{ kind: 'look', does: [], skips: { quorum: WRITES_NO_CONFIG } }],
  'ct.quota': (call) => [
    resizeDiskChange({
      ...guestOf(call),
      disk: asText(call.args['disk']),
      bytes: Number(call.args['mib']) * 1024 ** 2,
    }),
  ],
  'ct.script': (call) => [
    { ...guestOf(call), kind: 'run-script', does: [], countsAs: [], skips: { quorum: WRITES_NO_CONFIG } },
  ],
  'ct.ssh.prepare': (call) => [accessChange({ ...guestOf(call), how: 'give' })],
  'ct.unlock': (call) => [
    {
      ...guestOf(call),
      kind: 'unlock',
      does: [],
      countsAs: [disruptive('ct.unlock')],
      skips: { lock: 'it removes the lock' },
    },
  ],
  'ct.user.ensure': (call, undoCall) => accountChanges(call, accessChangeByAccount(call, undoCall)),
  'ct.user.remove': (call) => accountChanges(call, 'end'),
  'file.restore': fileRestoreChanges,
  'file.undo': (call) => [
    { ...guestOf(call), kind: 'undo-file', run: asText(call.args['run']), does: [], countsAs: [routine('file.undo')] },
  ],
  'file.unpack': fileRestoreChanges,
  'guest.adopt': (call) => [
    {
      ...guestOf(call),
      kind: 'recover',
      from: asText(call.args['from']),
      target: call.node,
      does: [],
      may: ON_ANOTHER_NODE,
      countsAs: [disruptive('{guest}.recover')],
      skips: {
        lock: 'the work that held a lock ended with the node',
        'node-online': 'it is for guests whose node is off',
      },
    },
  ],
  'ha.add': (call) => haResourceChanges(call, 'add'),
  'ha.group': haRuleChanges,
  'ha.remove': (call) => haResourceChanges(call, 'remove'),
  'ha.rule': haRuleChanges,
  'ha.set': (call) => haResourceChanges(call, 'set'),
  'jump.keys.set': ({ node }) => [
    {
      kind: 'jump-keys',
      node,
      does: [],
      skips: { quorum: WRITES_NO_CONFIG, 'node-online': 'SSH may reach a node that the cluster has lost' },
    },
  ],
  'node.maintenance': ({ node, args }) => [{ kind: 'maintenance', node, enable: args['on'] === true, does: [] }],
  'proxy.certificate': proxyChanges,
  'proxy.remove': proxyChanges,
  'proxy.site': (call) => [
    ...proxyChanges(call),
    // A site without a guest is the proxy's own matter, so the policies about the proxy decide.
    {
      cluster: call.cluster,
      vmid: Number(call.args['guest'] ?? call.args['vmid']),
      kind: 'web',
      as: 'site',
      does: ['gives-access'],
      countsAs: [disruptive('proxy.add')],
      skips: WEB_SKIPS,
    },
  ],
  'script.run': siteScriptChanges,
  'unit.restart': (call) => [
    {
      ...guestOf(call),
      kind: 'restart-unit',
      unit: asText(call.args['unit']),
      does: ['interrupts'],
      countsAs: [],
      skips: { quorum: WRITES_NO_CONFIG },
    },
  ],
  'update.install': ({ node }) => [{ kind: 'node-update', node, does: [] }],
};

/** A verb that is missing above cannot be planned: nobody could check what it does. */
export function changesOfNodeCall(call: NodeCall, undoCall?: Effect): readonly PlanChange[] {
  const changesOfVerb = CHANGES_BY_VERB[call.verb];
  if (changesOfVerb) return changesOfVerb(call, undoCall);
  return fail('internal', {
    what: 'Nothing was done: an error in Bascule',
    why: `it is not written down what the verb ${call.verb} changes`,
    next: 'please report this',
  });
}
