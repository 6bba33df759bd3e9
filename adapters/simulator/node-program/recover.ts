import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { guestDatasets } from './volumes.ts';

/** guest.lost, guest.adopt and guest.return serve to start the guest of a failed node from its replica on this one. */

type GuestArgs = Omit<VerbArgs<'guest.lost'>, 'from'>;

/** Returns the guest if its config belongs to that node. */
function guestOnNode({ program }: ProgramCall, node: string, { vmid, type }: GuestArgs): SimulatedGuest | undefined {
  const guest = program.world.viewFrom(program.node).guests.get(vmid);
  if (guest?.node !== node || guest.kind !== type) return undefined;
  return guest;
}

const requireGuest = (call: ProgramCall, node: string, args: GuestArgs): SimulatedGuest =>
  guestOnNode(call, node, args) ?? refuse('not-found', `${node} has no guest ${args.vmid} of type ${args.type}`);

/** Only these settings are reported, since others may hold secrets. */
const REPORTED_SETTING =
  /^(?:lock|onboot|hookscript|cicustom|hostname|name|memory|cores|sockets|rootfs|(?:lxc|net|mp|dev|hostpci|usb|virtiofs|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}|efidisk0)$/;

function guestLost(args: VerbArgs<'guest.lost'>, call: ProgramCall) {
  const { node, world } = call.program;
  const { config, lock } = requireGuest(call, args.from, args);
  const rawLines = String(config['lxc'] ?? '').match(/^lxc\.(mount\.entry|idmap|include)\b.*/gm) ?? [];
  const settings = { ...config, lock, ...Object.fromEntries(rawLines.map((line, index) => [`lxc${index}`, line])) };
  const reported = Object.entries(settings).filter(([key, value]) => value !== undefined && REPORTED_SETTING.test(key));
  return {
    vmid: args.vmid,
    from: args.from,
    here: node,
    quorate: world.quorate(node),
    member: world.reaches(node, args.from),
    config: Object.fromEntries(reported.map(([key, value]) => [key, String(value)])),
  };
}

/** Renaming a config in /etc/pve gives the guest to the other node. `check` may refuse that. */
function moveGuest(
  call: ProgramCall,
  args: GuestArgs,
  from: string,
  to: string,
  check?: (guest: SimulatedGuest) => void,
) {
  const { program } = call;
  const { vmid } = args;
  if (!program.world.quorate(program.node)) refuse('conflict', `${program.node} has no quorum`);
  if (guestOnNode(call, to, args)) return { vmid, node: to, changed: false };
  const guest = requireGuest(call, from, args);
  check?.(guest);
  call.beginChange();
  program.world.reassign(guest, to);
  program.happened('guest.moved', vmid);
  return { vmid, node: to, changed: true };
}

function mustBeLost({ program }: ProgramCall, { vmid, node, config }: SimulatedGuest): void {
  const { ip } = program.world.node(node);
  const conflict = (why: string, next: string) => fault('conflict', `guest ${vmid} was not taken over`, why, next);
  if (program.world.reaches(program.node, node))
    conflict(`${node} is a member of the cluster`, 'use the guest there, or migrate it');
  if (program.answering.has(ip))
    conflict(`${node} still answers at ${ip}, so its guests may run`, `switch ${node} off, then ask again`);
  const own = [...program.answering].find((address) => Object.values(config).join().includes(`=${address}/`));
  if (own !== undefined) refuse('conflict', `${own} still answers, the address of guest ${vmid}`);
}

function mustBeUntouched(call: ProgramCall, { vmid, running }: SimulatedGuest): void {
  const { effects, node: here } = call.program;
  if (running) refuse('conflict', 'it runs here');
  const volumes = guestDatasets(call, vmid);
  if (volumes.length === 0) refuse('conflict', 'it has no ZFS volume on this node');
  const wasStartedHere = effects.all.some(
    ({ kind, id, node }) => kind === 'start' && id === `${vmid}` && node === here,
  );
  for (const { dataset, disk } of volumes) {
    if (!disk.snapshots.some(({ name }) => name.startsWith('__replicate_')))
      refuse('conflict', `${dataset} was never replicated to this node`);
    if (wasStartedHere) refuse('conflict', `65536 bytes were written to ${dataset} since`);
  }
}

function placeProbe(call: ProgramCall, args: GuestArgs, wanted: string, before: string): object {
  const { vmid } = args;
  if (guestOnNode(call, wanted, args)) return { state: 'already', evidence: `${vmid} belongs to ${wanted}` };
  if (guestOnNode(call, before, args)) return { state: 'absent', evidence: `${vmid} still belongs to ${before}` };
  return { state: 'unknown', evidence: `${vmid} belongs neither to ${wanted} nor to ${before}` };
}

export const recoverVerbs = {
  'guest.lost': { run: guestLost },
  'guest.adopt': {
    run: (args, call) => moveGuest(call, args, args.from, call.program.node, (guest) => mustBeLost(call, guest)),
    probe: (args, call) => placeProbe(call, args, call.program.node, args.from),
  },
  'guest.return': {
    run: (args, call) => moveGuest(call, args, call.program.node, args.to, (guest) => mustBeUntouched(call, guest)),
    probe: (args, call) => placeProbe(call, args, args.to, call.program.node),
  },
  'guest.rehome': {
    run: (args, call) => moveGuest(call, args, call.program.node, args.to),
    probe: (args, call) => placeProbe(call, args, args.to, call.program.node),
  },
} satisfies Partial<ProgramVerbs>;
