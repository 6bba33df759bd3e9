import type { SimulatedGuest } from '../cluster/state.ts';
import { compareBytes, fault, oneLine, utf8Bytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';
import { guestDatasets } from './volumes.ts';

/** guest.lost, guest.adopt and guest.return serve to start the guest of a failed node from its replica on this one. */

interface GuestArgs {
  readonly vmid: number;
  readonly type: string;
}
type LostArgs = GuestArgs & { readonly from: string };
type ReturnArgs = GuestArgs & { readonly to: string };

function configPath(node: string, type: string, vmid: number): string {
  const folder = type === 'lxc' ? 'lxc' : 'qemu-server';
  return `/etc/pve/nodes/${node}/${folder}/${vmid}.conf`;
}

/** Returns the guest if its config belongs to that node. */
function guestOnNode({ agent }: AgentCall, node: string, { vmid, type }: GuestArgs): SimulatedGuest | undefined {
  const guest = agent.world.viewFrom(agent.node).guests.get(vmid);
  if (guest?.node !== node || guest.kind !== type) return undefined;
  return guest;
}

function settingsIn(call: AgentCall, node: string, args: GuestArgs): Record<string, string> {
  const guest = guestOnNode(call, node, args);
  if (!guest)
    return fault(
      'not-found',
      `guest ${args.vmid} was not found`,
      `there is no ${configPath(node, args.type, args.vmid)}`,
      'list the guests again: it may have moved',
    );
  const config: Record<string, unknown> = { ...guest.config };
  if (guest.lock !== undefined) config['lock'] = guest.lock;
  return Object.fromEntries(Object.entries(config).map(([key, value]) => [key, utf8Bytes(String(value))]));
}

function isMember({ agent }: AgentCall, node: string): boolean {
  if (!agent.world.nodes.has(node))
    fault('not-found', 'nothing was done', `there is no node ${node} in this cluster`, 'check its name');
  return agent.world.reaches(agent.node, node);
}

/** Only these settings are reported, since others may hold secrets. */
const REPORTED_SETTING =
  /^(?:lock|onboot|hookscript|cicustom|hostname|name|memory|cores|sockets|rootfs|(?:lxc|net|mp|dev|hostpci|usb|virtiofs|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}|efidisk0)$/;

function guestLost(args: LostArgs, call: AgentCall) {
  const { agent } = call;
  const { lxc = '', ...all } = settingsIn(call, args.from, args);
  const rawDependencies = lxc.split('\n').filter((line) => /^lxc\.(mount\.entry|idmap|include)\b/.test(line));
  const settings = { ...all, ...Object.fromEntries(rawDependencies.map((line, index) => [`lxc${index}`, line])) };
  return {
    vmid: args.vmid,
    from: args.from,
    here: agent.node,
    quorate: agent.world.quorate(agent.node),
    member: isMember(call, args.from),
    config: Object.fromEntries(
      Object.entries(settings)
        .filter(([key]) => REPORTED_SETTING.test(key))
        .map(([key, value]) => [key, oneLine(value)]),
    ),
  };
}

const STATIC_ADDRESS_PATTERNS = [
  /(?:^|,)ip=([0-9]{1,3}(?:\.[0-9]{1,3}){3})(?:\/|,|$)/,
  /(?:^|,)ip6=([0-9A-Fa-f]{0,4}:[0-9A-Fa-f:.]{1,40})(?:\/|,|$)/,
];

const addressesIn = (settings: Record<string, string>): string[] =>
  Object.entries(settings)
    .filter(([key]) => /^(?:net|ipconfig)[0-9]{1,2}$/.test(key))
    .sort(([a], [b]) => compareBytes(a, b))
    .flatMap(([, card]) => STATIC_ADDRESS_PATTERNS.flatMap((address) => address.exec(card)?.[1] ?? []));

function mustBeSilent(call: AgentCall, what: string, { vmid, from }: LostArgs, settings: Record<string, string>): void {
  const { agent } = call;
  const { ip } = agent.world.node(from);
  if (agent.answering.has(ip))
    fault(
      'conflict',
      what,
      `${from} still answers at ${ip}, so its guests may run`,
      `switch ${from} off, or bring it back into the cluster`,
    );
  const answeringAddress = addressesIn(settings).find((address) => agent.answering.has(address));
  if (answeringAddress !== undefined)
    fault(
      'conflict',
      what,
      `${answeringAddress} still answers, the address of guest ${vmid}`,
      `find out who answers there: it may be this guest, still running on ${from}`,
    );
}

function mustBeQuorate({ agent }: AgentCall, what: string): void {
  if (!agent.world.quorate(agent.node))
    fault('conflict', what, `${agent.node} has no quorum`, 'bring a node or the network back first');
}

/** Renaming a config in /etc/pve gives the guest to the other node. */
function moveConfig(call: AgentCall, args: GuestArgs, from: string, to: string): void {
  const { agent } = call;
  const { vmid, type } = args;
  runOrRecord(call, 'mv', [configPath(from, type, vmid), configPath(to, type, vmid)], '', () => {
    const guest = agent.world.guest(vmid);
    if (!guest) throw new Error(`there is no guest ${vmid}`);
    agent.world.reassign(guest, to);
    agent.happened('guest.moved', vmid);
  });
}

function guestAdopt(args: LostArgs, call: AgentCall) {
  const { vmid, from } = args;
  const { node } = call.agent;
  const what = `guest ${vmid} was not taken over`;
  mustBeQuorate(call, what);
  if (guestOnNode(call, node, args)) return { vmid, node, changed: false };
  if (isMember(call, from))
    fault('conflict', what, `${from} is a member of the cluster`, 'use the guest there, or migrate it');
  mustBeSilent(call, what, args, settingsIn(call, from, args));
  moveConfig(call, args, from, node);
  return { vmid, node, changed: true };
}

function mustBeUntouched(call: AgentCall, what: string, { vmid }: GuestArgs): void {
  const { agent } = call;
  const next = 'leave it here, and its replication disabled, until somebody has checked both copies';
  const refuse = (why: string) => fault('conflict', what, why, next);
  if (agent.world.guest(vmid)?.running) refuse('it runs here');
  const volumes = guestDatasets(call, vmid);
  if (volumes.length === 0) refuse('whether anything was written is unknown: it has no ZFS volume on this node');
  for (const { dataset, disk } of volumes) {
    if (!disk.snapshots.some(({ name }) => name.startsWith('__replicate_')))
      refuse(`${dataset} was never replicated to this node`);
    const wasStartedHere = agent.effects.all.some(
      ({ kind, id, node }) => kind === 'start' && id === `${vmid}` && node === agent.node,
    );
    if (wasStartedHere) refuse(`65536 bytes were written to ${dataset} since`);
  }
}

function guestReturn(args: ReturnArgs, call: AgentCall) {
  const { vmid, type, to } = args;
  const { node, world } = call.agent;
  const what = `guest ${vmid} was not given back to ${to}`;
  mustBeQuorate(call, what);
  if (!world.nodes.has(to)) fault('not-found', what, `there is no node ${to} in this cluster`, 'check its name');
  if (guestOnNode(call, to, args)) return { vmid, node: to, changed: false };
  if (!guestOnNode(call, node, args))
    fault('not-found', what, `there is no ${configPath(node, type, vmid)}`, 'list the guests again: it may have moved');
  mustBeUntouched(call, what, args);
  moveConfig(call, args, node, to);
  return { vmid, node: to, changed: true };
}

function placeProbe(call: AgentCall, args: GuestArgs, wanted: string, before: string): object {
  const { vmid } = args;
  if (guestOnNode(call, wanted, args)) return { state: 'already', evidence: `${vmid} belongs to ${wanted}` };
  if (guestOnNode(call, before, args)) return { state: 'absent', evidence: `${vmid} still belongs to ${before}` };
  return { state: 'unknown', evidence: `${vmid} belongs neither to ${wanted} nor to ${before}` };
}

const aNode = field.aText(/^([A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?)$/, 'the name of a node');
export const guestFields = { vmid: field.aVmid, type: field.aText(/^(lxc|qemu)$/, 'lxc or qemu') };

export const recoverVerbs = {
  'guest.lost': defineVerb({ needs: { ...guestFields, from: aNode }, may: {}, run: guestLost }),
  'guest.adopt': defineVerb({
    needs: { ...guestFields, from: aNode },
    may: {},
    run: guestAdopt,
    probe: (args, call) => placeProbe(call, args, call.agent.node, args.from),
  }),
  'guest.return': defineVerb({
    needs: { ...guestFields, to: aNode },
    may: {},
    run: guestReturn,
    probe: (args, call) => placeProbe(call, args, args.to, call.agent.node),
  }),
  'guest.rehome': defineVerb({
    needs: { ...guestFields, to: aNode },
    may: {},
    run(args, call) {
      const changed = !guestOnNode(call, args.to, args);
      if (changed) moveConfig(call, args, call.agent.node, args.to);
      return { node: args.to, changed };
    },
    probe: (args, call) => placeProbe(call, args, args.to, call.agent.node),
  }),
} satisfies Partial<AgentVerbs>;
