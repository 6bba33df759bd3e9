import { type Effect, filePathIn, type NodeCall } from '../effects.ts';
import { fail } from '../failure.ts';
import { isPlaceholderName } from '../guest-logins.ts';
import { asText, type Json } from '../json.ts';
import { accessChangeByAccount, accessChangeByKeys } from './access-changes.ts';
import type { PlanChange } from './change.ts';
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
  },
];

function haResourceChanges(call: NodeCall, how: 'add' | 'set' | 'remove'): readonly PlanChange[] {
  const { state, group, failback } = call.args;
  const change = { ...guestOf(call), kind: 'ha', how, state: textOf(state), group: textOf(group) } as const;
  if (typeof failback === 'boolean') return [{ ...change, failback }];
  return [change];
}

function haRuleChanges({ args }: NodeCall): readonly PlanChange[] {
  const { rule, group, nodes, strict, guests } = args;
  const sids = Array.isArray(guests) ? guests.map(String) : undefined;
  return [haRuleChange(asText(rule ?? group), textOf(nodes), strict === true, sids)];
}

const proxyChanges = (call: NodeCall): readonly PlanChange[] => [{ ...guestOf(call), kind: 'web', as: 'proxy' }];

function siteScriptChanges(call: NodeCall): readonly PlanChange[] {
  if (call.args['vmid'] === undefined) return [{ kind: 'node-script', node: call.node }];
  return [{ ...guestOf(call), kind: 'run-script' }];
}

/** A placeholder has no keys, so it changes nobody's access. It only comes with steps that do, in the same guest. */
function accountChanges(call: NodeCall, how: 'give' | 'end'): readonly PlanChange[] {
  return isPlaceholderName(asText(call.args['user'])) ? [] : [{ ...guestOf(call), kind: 'access', how }];
}

const CHANGES_BY_VERB: Readonly<Record<string, (call: NodeCall, undoCall?: Effect) => readonly PlanChange[]>> = {
  'ceph.noout': ({ args }) => [{ kind: 'ceph-noout', enable: args['on'] === true }],
  'ct.detach': (call) => [{ ...guestOf(call), kind: 'configure', values: {} }],
  'ct.features': (call) => [{ ...guestOf(call), kind: 'configure', values: { features: 'nesting=1,keyctl=1' } }],
  'ct.keys.set': (call, undoCall) => [{ ...guestOf(call), kind: 'access', how: accessChangeByKeys(call, undoCall) }],
  'ct.ports': () => [{ kind: 'look' }],
  'ct.quota': (call) => [
    {
      ...guestOf(call),
      kind: 'resize-disk',
      disk: asText(call.args['disk']),
      bytes: Number(call.args['mib']) * 1024 ** 2,
    },
  ],
  'ct.script': (call) => [{ ...guestOf(call), kind: 'run-script' }],
  'ct.ssh.prepare': (call) => [{ ...guestOf(call), kind: 'access', how: 'give' }],
  'ct.unlock': (call) => [{ ...guestOf(call), kind: 'unlock' }],
  'ct.user.ensure': (call, undoCall) => accountChanges(call, accessChangeByAccount(call, undoCall)),
  'ct.user.remove': (call) => accountChanges(call, 'end'),
  'file.restore': fileRestoreChanges,
  'file.undo': (call) => [{ ...guestOf(call), kind: 'undo-file', run: asText(call.args['run']) }],
  'file.unpack': fileRestoreChanges,
  'guest.adopt': (call) => [{ ...guestOf(call), kind: 'recover', from: asText(call.args['from']), target: call.node }],
  'ha.add': (call) => haResourceChanges(call, 'add'),
  'ha.group': haRuleChanges,
  'ha.remove': (call) => haResourceChanges(call, 'remove'),
  'ha.rule': haRuleChanges,
  'ha.set': (call) => haResourceChanges(call, 'set'),
  'jump.keys.set': ({ node }) => [{ kind: 'jump-keys', node }],
  'node.maintenance': ({ node, args }) => [{ kind: 'maintenance', node, enable: args['on'] === true }],
  'proxy.certificate': proxyChanges,
  'proxy.remove': proxyChanges,
  'proxy.site': (call) => [
    ...proxyChanges(call),
    // A site without a guest is the proxy's own matter, so the policies about the proxy decide.
    { cluster: call.cluster, vmid: Number(call.args['guest'] ?? call.args['vmid']), kind: 'web', as: 'site' },
  ],
  'script.run': siteScriptChanges,
  'unit.restart': (call) => [{ ...guestOf(call), kind: 'restart-unit', unit: asText(call.args['unit']) }],
  'update.install': ({ node }) => [{ kind: 'node-update', node }],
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
