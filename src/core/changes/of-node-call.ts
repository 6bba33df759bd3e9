import { type Effect, type NodeCall, pathIn } from '../effects.ts';
import { fail } from '../failure.ts';
import { asText, type Json } from '../json.ts';
import type { Change } from './change.ts';
import { accessByAccount, accessByKeys } from './of-access.ts';
import { ofHaRule } from './of-ha-rule.ts';

/** What each verb of the node program changes. */

const guestOf = ({ cluster, args }: NodeCall) => ({ cluster, vmid: Number(args['vmid']) });
const textOf = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined);

const restoreFile = (call: NodeCall): readonly Change[] => [
  {
    ...guestOf(call),
    kind: 'restore-file',
    path: pathIn(call.args),
    inPlace: call.args['overwrite'] === true,
    from: call.archive ?? asText(call.args['from']),
  },
];

const inHa =
  (how: 'add' | 'set' | 'remove') =>
  (call: NodeCall): readonly Change[] => {
    const { state, group, failback } = call.args;
    const settings = { state: textOf(state), group: textOf(group) };
    return [{ ...guestOf(call), kind: 'ha', how, ...settings, ...(typeof failback === 'boolean' ? { failback } : {}) }];
  };

function haRule({ args }: NodeCall): readonly Change[] {
  const { rule, group, nodes, strict, guests } = args;
  const sids = Array.isArray(guests) ? guests.map(String) : undefined;
  return [ofHaRule(asText(rule ?? group), textOf(nodes), strict === true, sids)];
}

const inProxy = (call: NodeCall): readonly Change[] => [{ ...guestOf(call), kind: 'web', as: 'proxy' }];

const VERBS: Readonly<Record<string, (call: NodeCall, before?: Effect) => readonly Change[]>> = {
  'ceph.noout': ({ args }) => [{ kind: 'ceph-noout', enable: args['on'] === true }],
  'ct.detach': (call) => [{ ...guestOf(call), kind: 'configure', values: {} }],
  'ct.features': (call) => [{ ...guestOf(call), kind: 'configure', values: { features: 'nesting=1,keyctl=1' } }],
  'ct.keys.set': (call, before) => [{ ...guestOf(call), kind: 'access', how: accessByKeys(call, before) }],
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
  'ct.unlock': (call) => [{ ...guestOf(call), kind: 'unlock' }],
  'ct.user.ensure': (call, before) => [{ ...guestOf(call), kind: 'access', how: accessByAccount(call, before) }],
  'ct.user.remove': (call) => [{ ...guestOf(call), kind: 'access', how: 'end' }],
  'file.restore': restoreFile,
  'file.undo': (call) => [{ ...guestOf(call), kind: 'undo-file', run: asText(call.args['run']) }],
  'file.unpack': restoreFile,
  'guest.adopt': (call) => [{ ...guestOf(call), kind: 'recover', from: asText(call.args['from']), target: call.node }],
  'ha.add': inHa('add'),
  'ha.group': haRule,
  'ha.remove': inHa('remove'),
  'ha.rule': haRule,
  'ha.set': inHa('set'),
  'jump.keys.set': ({ node }) => [{ kind: 'jump-keys', node }],
  'node.maintenance': ({ node, args }) => [{ kind: 'maintenance', node, enable: args['on'] === true }],
  'proxy.certificate': inProxy,
  'proxy.remove': inProxy,
  'proxy.site': (call) => [
    ...inProxy(call),
    { cluster: call.cluster, vmid: Number(call.args['guest']), kind: 'web', as: 'site' },
  ],
};

/** A verb that is missing above cannot be planned: nobody could check what it does. */
export function changesOfNodeCall(call: NodeCall, before?: Effect): readonly Change[] {
  const changes = VERBS[call.verb];
  if (changes) return changes(call, before);
  return fail('internal', {
    what: 'Nothing was done: an error in Bascule',
    why: `it is not written down what the verb ${call.verb} changes`,
    next: 'please report this',
  });
}
