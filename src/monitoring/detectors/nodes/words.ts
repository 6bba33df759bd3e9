import { copiedDisks, isSearched, SENT_COPY, seenCopies, standingOf } from '../../../core/copies.ts';
import { duration } from '../../../core/text/format.ts';
import { guestName, guestNames } from '../guest-names.ts';
import type { NodeMemory, NodeTrouble, Saying } from '../ha/memory.ts';

/** The text of the alert about a node that is away. */

export function textOf(
  saying: Saying,
  name: string,
  node: NodeMemory,
  trouble: NodeTrouble,
  state: string,
  soonOff: boolean,
): string {
  const { kind, stillDown, cause, recovered = [] } = trouble;
  const elsewhere = recovered.map(
    (guest) =>
      `${guestName(guest)} ${guest.upAt === undefined ? 'was moved to' : 'was started on'} ${guest.to} by hand.`,
  );
  const waiting = stillDown.length > 0 ? [`Down until ${name} is back: ${guestNames(stillDown)}`] : [];
  switch (kind) {
    case 'node-reboot':
      return [
        `Node rebooting: ${name}`,
        'Its guests are down until it is back: HA does not move them.',
        ...elsewhere,
      ].join('\n');
    case 'node-shutdown':
      return [
        `Node ${trouble.wasAway ? 'shut down in order' : 'shutting down'}: ${name}`,
        ...waiting,
        ...elsewhere,
      ].join('\n');
    case 'node-maintenance': {
      const moved = Object.values(node.evacuated ?? {});
      return [
        `Node in maintenance: ${name}`,
        ...(cause ? [`Cause: ${cause}`] : []),
        ...(moved.length > 0 ? [`Moved away: ${guestNames(moved)}`] : []),
      ].join('\n');
    }
    case 'node-lost':
      return [
        unreachableTitle(saying, name, trouble, state),
        ...(cause ? [`Cause: ${cause}`] : []),
        ...guestLines(saying, name, trouble, state),
        ...copyLines(saying, name, trouble),
        ...elsewhere,
        ...nextLines(saying, name, trouble, state, soonOff),
      ].join('\n');
  }
}

function unreachableTitle({ at }: Saying, name: string, { startedAt, fencedAt }: NodeTrouble, state: string): string {
  const since = duration(at - startedAt);
  switch (state) {
    case 'cut off':
      return `Node CUT OFF: ${name} still runs, without quorum`;
    case 'fencing':
      return `Node UNREACHABLE: ${name}, for ${since}, HA is fencing it`;
    case 'fenced':
      return `Node FENCED: ${name}, after ${duration((fencedAt ?? at) - startedAt)}`;
    case 'up':
      return fencedAt === undefined
        ? `Node ${name} is back, but HA still fences it`
        : `Node ${name} is back, but not all its guests run yet`;
    default:
      return `Node UNREACHABLE: ${name}, for ${since}`;
  }
}

/** What becomes of the guests of an unreachable node. */
function guestLines(
  { memory }: Saying,
  name: string,
  { confirmed, guests, stillDown, fencedAt, up }: NodeTrouble,
  state: string,
): string[] {
  const managed = guests.filter((guest) => !stillDown.includes(guest) && (up === undefined || guest.sid !== undefined));
  const frozen = managed.filter(({ sid }) => memory.services[sid ?? '']?.crm === 'freeze');
  const mayRun = guests.length > 0 && fencedAt === undefined && up === undefined;
  // The card has buttons to start them then.
  const isForPeople = confirmed && stillDown.length > 0 && state !== 'cut off';
  const never = isForPeople
    ? `start them elsewhere only if you SAW that ${name} is off`
    : 'do not start them elsewhere';
  const lines = mayRun ? [`Its guests may still run: ${never}.`] : [];
  const alone = stillDown.length > 0 ? guestNames(stillDown) : undefined;
  if (memory.disarm) lines.push('HA is disarmed: it will not start them on another node.');
  else if (frozen.length > 0) lines.push(`HA does not move ${guestNames(frozen)} until ${name} is back.`);
  else if (managed.length > 0 && fencedAt === undefined) {
    const but = alone ? `, but not ${alone}` : '';
    return [...lines, `HA will start ${guestNames(managed)} on another node after fencing${but}.`];
  }
  return alone ? [...lines, `Not managed by HA, not started elsewhere: ${alone}`] : lines;
}

/** Of more guests, the recovery plan tells. */
const COPY_LINES = 5;

/** Copies that Proxmox has not made, of the guests that nobody starts elsewhere, as they were when the node went. */
function copyLines({ world }: Saying, node: string, { stillDown, startedAt, up }: NodeTrouble): string[] {
  const seen = seenCopies(world.systems);
  const lines = stillDown.flatMap((guest) => {
    const placed = { vmid: guest.vmid, node };
    const sent = standingOf(copiedDisks(placed, seen), startedAt, isSearched(placed, seen));
    return sent ? [`${SENT_COPY}${guestName(guest)}, ${sent.says}.`] : [];
  });
  if (lines.length === 0 || up !== undefined) return [];
  return lines
    .slice(0, COPY_LINES)
    .map((line, n, all) => (n === all.length - 1 ? `${line} What to type: {root}recovery plan` : line));
}

function nextLines(
  { memory }: Saying,
  name: string,
  { rescue, up }: NodeTrouble,
  state: string,
  soonOff: boolean,
): string[] {
  const jobs = rescue.flatMap(({ job }) => (memory.jobs[job]?.disabled ? [] : [job])).join(', ');
  if (jobs && up) return [`Next: disable replication ${jobs} NOW, or it deletes the lost changes on ${name}.`];
  if (jobs) return [`Next: keep ${name} OFF. When it starts, replication ${jobs} deletes the lost changes there.`];
  if (up || rescue.length > 0) return [];
  const check =
    state === 'cut off' ? `Next: check the network of ${name}.` : `Next: check power and network of ${name}.`;
  const warning = `If it is off, do not start it yet. HA is about to start guests from their replicas, and ${name} must then stay OFF: its start deletes their newest changes.`;
  return soonOff ? [check, warning] : [check];
}
