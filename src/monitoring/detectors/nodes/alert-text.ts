import { formatDuration } from '../../../core/text/format.ts';
import {
  copiedDisks,
  diskCopyStatusOf,
  findZfsCopyReport,
  wereCopiesSearched,
  ZFS_COPY_PREFIX,
} from '../../../core/zfs-copies.ts';
import { listVmidsAndNames, vmidAndName } from '../guest-names.ts';
import type { HaContext, NodeMemory, NodeOutageMemory } from '../ha/memory.ts';

/** Writes the text of the alert about a node that is away. */

export function nodeOutageText(
  context: HaContext,
  name: string,
  node: NodeMemory,
  outage: NodeOutageMemory,
  state: string,
  mustSoonStayOff: boolean,
): string {
  const { kind, stillDown, cause } = outage;
  const lines: string[] = [];
  switch (kind) {
    case 'node-reboot':
      lines.push(`Node rebooting: ${name}`, 'Its guests are down until it is back: HA does not move them.');
      lines.push(...recoveredLines(outage));
      break;
    case 'node-shutdown':
      lines.push(outage.wasAway ? `Node shut down in order: ${name}` : `Node shutting down: ${name}`);
      if (stillDown.length > 0) lines.push(`Down until ${name} is back: ${listVmidsAndNames(stillDown)}`);
      lines.push(...recoveredLines(outage));
      break;
    case 'node-maintenance': {
      const evacuated = Object.values(node.evacuated ?? {});
      lines.push(`Node in maintenance: ${name}`);
      if (cause) lines.push(`Cause: ${cause}`);
      if (evacuated.length > 0) lines.push(`Moved away: ${listVmidsAndNames(evacuated)}`);
      break;
    }
    case 'node-lost':
      lines.push(unreachableTitle(context, name, outage, state));
      if (cause) lines.push(`Cause: ${cause}`);
      if (outage.wasEmptied) lines.push('No guest ran there. If somebody has switched it off, nothing is wrong.');
      lines.push(
        ...guestLines(context, name, outage, state),
        ...copyLines(context, name, outage),
        ...recoveredLines(outage),
        ...nextLines(context, name, outage, state, mustSoonStayOff),
      );
      break;
  }
  return lines.join('\n');
}

function recoveredLines({ recovered = [] }: NodeOutageMemory): string[] {
  return recovered.map((guest) => {
    const verb = guest.upAt === undefined ? 'was moved to' : 'was started on';
    return `${vmidAndName(guest)} ${verb} ${guest.to} by hand.`;
  });
}

function unreachableTitle(
  { at }: HaContext,
  name: string,
  { startedAt, fencedAt }: NodeOutageMemory,
  state: string,
): string {
  const awayFor = formatDuration(at - startedAt);
  switch (state) {
    case 'cut off':
      return `Node CUT OFF: ${name} still runs, without quorum`;
    case 'fencing':
      return `Node UNREACHABLE: ${name}, for ${awayFor}, HA is fencing it`;
    case 'fenced':
      return `Node FENCED: ${name}, after ${formatDuration((fencedAt ?? at) - startedAt)}`;
    case 'up':
      if (fencedAt === undefined) return `Node ${name} is back, but HA still fences it`;
      return `Node ${name} is back, but not all its guests run yet`;
    default:
      return `Node UNREACHABLE: ${name}, for ${awayFor}`;
  }
}

/** Says what becomes of the guests of an unreachable node. */
function guestLines(
  { memory }: HaContext,
  name: string,
  { confirmed, guests, stillDown, fencedAt, up }: NodeOutageMemory,
  state: string,
): string[] {
  const lines: string[] = [];
  if (guests.length > 0 && fencedAt === undefined && up === undefined) {
    const hasStartButtons = confirmed && stillDown.length > 0 && state !== 'cut off';
    if (hasStartButtons)
      lines.push(`Its guests may still run: start them elsewhere only if you SAW that ${name} is off.`);
    else lines.push('Its guests may still run: do not start them elsewhere.');
  }

  const managed = guests.filter((guest) => !stillDown.includes(guest) && (up === undefined || guest.sid !== undefined));
  const frozen = managed.filter(({ sid }) => memory.services[sid ?? '']?.crm === 'freeze');
  if (memory.disarm) {
    lines.push('HA is disarmed: it will not start them on another node.');
  } else if (frozen.length > 0) {
    lines.push(`HA does not move ${listVmidsAndNames(frozen)} until ${name} is back.`);
  } else if (managed.length > 0 && fencedAt === undefined) {
    const exception = stillDown.length > 0 ? `, but not ${listVmidsAndNames(stillDown)}` : '';
    return [...lines, `HA will start ${listVmidsAndNames(managed)} on another node after fencing${exception}.`];
  }
  if (stillDown.length > 0) lines.push(`Not managed by HA, not started elsewhere: ${listVmidsAndNames(stillDown)}`);
  return lines;
}

/** The copies of further guests are in the recovery plan. */
const MAX_COPY_LINES = 5;

/** For the guests that nothing starts elsewhere, this names the copies that Proxmox has not made, as they were when the node went. */
function copyLines({ world }: HaContext, node: string, { stillDown, startedAt, up }: NodeOutageMemory): string[] {
  if (up !== undefined) return [];
  const knownCopies = findZfsCopyReport(world.systems);
  const lines: string[] = [];
  for (const guest of stillDown) {
    const place = { vmid: guest.vmid, node };
    const copy = diskCopyStatusOf(copiedDisks(place, knownCopies), startedAt, wereCopiesSearched(place, knownCopies));
    if (copy) lines.push(`${ZFS_COPY_PREFIX}${vmidAndName(guest)}, ${copy.says}.`);
  }
  const shown = lines.slice(0, MAX_COPY_LINES);
  const lastLine = shown.pop();
  if (lastLine === undefined) return [];
  return [...shown, `${lastLine} What to type: {root}recovery plan`];
}

function nextLines(
  { memory }: HaContext,
  name: string,
  { rescue, up }: NodeOutageMemory,
  state: string,
  mustSoonStayOff: boolean,
): string[] {
  const enabledJobs = rescue.map(({ job }) => job).filter((job) => !memory.jobs[job]?.disabled);
  if (enabledJobs.length > 0) {
    const jobs = enabledJobs.join(', ');
    if (up) return [`Next: disable replication ${jobs} NOW, or it deletes the lost changes on ${name}.`];
    return [`Next: keep ${name} OFF. When it starts, replication ${jobs} deletes the lost changes there.`];
  }
  if (up || rescue.length > 0) return [];
  const suspects = state === 'cut off' ? 'the network' : 'power and network';
  const lines = [`Next: check ${suspects} of ${name}.`];
  if (mustSoonStayOff) {
    lines.push(
      `If it is off, do not start it yet. HA is about to start guests from their replicas, and ${name} must then stay OFF: its start deletes their newest changes.`,
    );
  }
  return lines;
}
