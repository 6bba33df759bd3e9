import type { Guest } from '../cluster/state.ts';
import { bytesOf, fault, oneLine } from './answer.ts';
import { type AgentCall, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { does } from './guest.ts';
import { datasets } from './volumes.ts';

/** guest.lost, guest.adopt, guest.return: the guest of a node that is off, started from its replica on this one. */

interface Whose {
  readonly vmid: number;
  readonly type: string;
}
type Lost = Whose & { readonly from: string };
type Back = Whose & { readonly to: string };

const pathOf = (node: string, type: string, vmid: number): string =>
  `/etc/pve/nodes/${node}/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`;

/** The guest, if its configuration lies there. */
function configAt({ agent }: AgentCall, node: string, { vmid, type }: Whose): Guest | undefined {
  const guest = agent.world.viewFrom(agent.node).guests.get(vmid);
  return guest?.node === node && guest.kind === type ? guest : undefined;
}

function settings(call: AgentCall, node: string, whose: Whose): Record<string, string> {
  const guest = configAt(call, node, whose);
  if (!guest)
    return fault(
      'not-found',
      `guest ${whose.vmid} was not found`,
      `there is no ${pathOf(node, whose.type, whose.vmid)}`,
      'list the guests again: it may have moved',
    );
  const config = { ...guest.config, ...(guest.lock === undefined ? {} : { lock: guest.lock }) };
  return Object.fromEntries(Object.entries(config).map(([key, value]) => [key, bytesOf(String(value))]));
}

function isMember({ agent }: AgentCall, node: string): boolean {
  if (!agent.world.nodes.has(node))
    fault('not-found', 'nothing was done', `there is no node ${node} in this cluster`, 'check its name');
  return agent.world.reaches(agent.node, node);
}

/** Nothing that may be a secret. */
const told =
  /^(?:lock|onboot|hookscript|cicustom|hostname|name|memory|cores|sockets|rootfs|(?:lxc|net|mp|dev|hostpci|usb|virtiofs|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}|efidisk0)$/;

function lost(args: Lost, call: AgentCall): object {
  const { agent } = call;
  const { lxc = '', ...all } = settings(call, args.from, args);
  const ties = lxc.split('\n').filter((line) => /^lxc\.(mount\.entry|idmap|include)\b/.test(line));
  const now = { ...all, ...Object.fromEntries(ties.map((line, at) => [`lxc${at}`, line])) };
  return {
    vmid: args.vmid,
    from: args.from,
    here: agent.node,
    quorate: agent.world.quorate(agent.node),
    member: isMember(call, args.from),
    config: Object.fromEntries(
      Object.entries(now)
        .filter(([key]) => told.test(key))
        .map(([key, value]) => [key, oneLine(value)]),
    ),
  };
}

const FIXED = [
  /(?:^|,)ip=([0-9]{1,3}(?:\.[0-9]{1,3}){3})(?:\/|,|$)/,
  /(?:^|,)ip6=([0-9A-Fa-f]{0,4}:[0-9A-Fa-f:.]{1,40})(?:\/|,|$)/,
];

const addressesIn = (now: Record<string, string>): string[] =>
  Object.keys(now)
    .filter((key) => /^(?:net|ipconfig)[0-9]{1,2}$/.test(key))
    .sort()
    .flatMap((key) => FIXED.flatMap((address) => address.exec(now[key]!)?.[1] ?? []));

function mustBeSilent(call: AgentCall, what: string, { vmid, from }: Lost, now: Record<string, string>): void {
  const { agent } = call;
  const { ip } = agent.world.node(from);
  if (agent.answering.has(ip))
    fault(
      'conflict',
      what,
      `${from} still answers at ${ip}, so its guests may run`,
      `switch ${from} off, or bring it back into the cluster`,
    );
  const own = addressesIn(now).find((address) => agent.answering.has(address));
  if (own !== undefined)
    fault(
      'conflict',
      what,
      `${own} still answers, the address of guest ${vmid}`,
      `find out who answers there: it may be this guest, still running on ${from}`,
    );
}

function mustBeQuorate({ agent }: AgentCall, what: string): void {
  if (!agent.world.quorate(agent.node))
    fault('conflict', what, `${agent.node} has no quorum`, 'bring a node or the network back first');
}

/** The file is renamed in /etc/pve, and the guest is the other node's. */
function move(call: AgentCall, whose: Whose, from: string, to: string): void {
  const { agent } = call;
  const { vmid, type } = whose;
  does(call, 'mv', [pathOf(from, type, vmid), pathOf(to, type, vmid)], '', () => {
    agent.world.reassign(agent.world.guest(vmid)!, to);
    agent.happened('guest.moved', vmid);
  });
}

function adopt(args: Lost, call: AgentCall): object {
  const { vmid, from } = args;
  const { node } = call.agent;
  const what = `guest ${vmid} was not taken over`;
  mustBeQuorate(call, what);
  if (configAt(call, node, args)) return { vmid, node, changed: false };
  if (isMember(call, from))
    fault('conflict', what, `${from} is a member of the cluster`, 'use the guest there, or migrate it');
  mustBeSilent(call, what, args, settings(call, from, args));
  move(call, args, from, node);
  return { vmid, node, changed: true };
}

function mustBeUntouched(call: AgentCall, what: string, { vmid }: Whose): void {
  const { agent } = call;
  const keep = 'leave it here, and its replication disabled, until somebody has checked both copies';
  const refuse = (why: string) => fault('conflict', what, why, keep);
  if (agent.world.guest(vmid)?.running) refuse('it runs here');
  const found = datasets(call, vmid);
  if (found.length === 0) refuse('whether anything was written is unknown: it has no ZFS volume on this node');
  for (const { dataset, disk } of found) {
    if (!disk.snapshots.some(({ name }) => name.startsWith('__replicate_')))
      refuse(`${dataset} was never replicated to this node`);
    const started = agent.effects.all.some(
      ({ kind, id, node }) => kind === 'start' && id === `${vmid}` && node === agent.node,
    );
    if (started) refuse(`65536 bytes were written to ${dataset} since`);
  }
}

function giveBack(args: Back, call: AgentCall): object {
  const { vmid, type, to } = args;
  const { node, world } = call.agent;
  const what = `guest ${vmid} was not given back to ${to}`;
  mustBeQuorate(call, what);
  if (!world.nodes.has(to)) fault('not-found', what, `there is no node ${to} in this cluster`, 'check its name');
  if (configAt(call, to, args)) return { vmid, node: to, changed: false };
  if (!configAt(call, node, args))
    fault('not-found', what, `there is no ${pathOf(node, type, vmid)}`, 'list the guests again: it may have moved');
  mustBeUntouched(call, what, args);
  move(call, args, node, to);
  return { vmid, node: to, changed: true };
}

function probe(call: AgentCall, whose: Whose, wanted: string, before: string): object {
  const { vmid } = whose;
  if (configAt(call, wanted, whose)) return { state: 'already', evidence: `${vmid} belongs to ${wanted}` };
  if (configAt(call, before, whose)) return { state: 'absent', evidence: `${vmid} still belongs to ${before}` };
  return { state: 'unknown', evidence: `${vmid} belongs neither to ${wanted} nor to ${before}` };
}

const node = field.text(/^([A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?)$/, 'the name of a node');
const whose = { vmid: field.vmid, type: field.text(/^(lxc|qemu)$/, 'lxc or qemu') };

export const recoverVerbs: Verbs = {
  'guest.lost': verb({ needs: { ...whose, from: node }, may: {}, run: lost }),
  'guest.adopt': verb({
    needs: { ...whose, from: node },
    may: {},
    changes: true,
    run: adopt,
    probe: (args, call) => probe(call, args, call.agent.node, args.from),
  }),
  'guest.return': verb({
    needs: { ...whose, to: node },
    may: {},
    changes: true,
    run: giveBack,
    probe: (args, call) => probe(call, args, args.to, call.agent.node),
  }),
};
