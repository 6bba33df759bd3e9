import { copiedDisks, isSearched, SENT_COPY, seenCopies, standingOf } from '../../../core/copies.ts';
import type { GuestName, News, Severity } from '../../../core/news.ts';
import { duration } from '../../../core/text/format.ts';
import { guestName, guestNames } from '../guest-names.ts';
import { noteEndangered } from '../ha/aftermath.ts';
import { sidOf } from '../ha/failback.ts';
import { dataLossOf } from '../ha/failover.ts';
import type { NodeMemory, NodeTrouble, Saying } from '../ha/memory.ts';
import { forgetCut, isCutOff } from './evidence.ts';

/** What is said of a node, each milestone once. */

/** A fence that takes longer is stuck: 50 to 70 s are normal (pve-ha-manager 5.2). */
const FENCE_STALLED = 150;

const list = (guests: readonly GuestName[]) => guests.map(guestName).join(', ');

/** Running guests of a node, and its services that should run, by vmid. */
function guestsOn(saying: Saying, name: string): GuestName[] {
  const { memory, world } = saying;
  const found = new Map<number, GuestName>();
  for (const { vmid, node, status, type, name: words } of Object.values(world.guests)) {
    if (node !== name || status !== 'running') continue;
    const sid = `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
    const managed = memory.services[sid] !== undefined;
    found.set(vmid, {
      vmid,
      ...(type ? { type } : {}),
      ...(words ? { name: words } : {}),
      ...(managed ? { sid } : {}),
    });
  }
  for (const [sid, { node, request }] of Object.entries(memory.services)) {
    if (node !== name || (request ?? 'started') !== 'started') continue;
    const vmid = Number(sid.slice(3));
    const words = world.guests[vmid]?.name;
    found.set(vmid, { vmid, type: sid.startsWith('vm') ? 'qemu' : 'lxc', ...(words ? { name: words } : {}), sid });
  }
  return [...found.values()].sort((a, b) => a.vmid - b.vmid);
}

/** At the first look of all the node may be gone before its guests are read, or their names. */
export function seeGuests(saying: Saying, name: string, trouble: NodeTrouble): void {
  const { memory, world } = saying;
  const found = new Map([...trouble.guests, ...guestsOn(saying, name)].map((guest) => [guest.vmid, guest]));
  trouble.guests = [...found.values()].sort((a, b) => a.vmid - b.vmid);
  if (memory.currentAt !== undefined && Object.keys(world.guests).length > 0) delete trouble.early;
}

/** Guests of the node that HA does not start elsewhere. */
function stillDownOf({ memory, world }: Saying, name: string, { guests }: NodeTrouble): GuestName[] {
  return guests.filter(({ vmid, sid }) => {
    const managed = memory.services[sid ?? ''] || memory.services[`ct:${vmid}`] || memory.services[`vm:${vmid}`];
    const seen = world.guests[vmid];
    return !managed && seen?.hastate === undefined && seen?.node === name;
  });
}

/**
 * Guests that a person started elsewhere, since HA did not: their replication turns round, and would delete on this node
 * what the replica lacked (PVE 9.2).
 */
function seeRecovered({ memory, world, at }: Saying, name: string, trouble: NodeTrouble): void {
  for (const guest of trouble.stillDown) {
    const to = world.guests[guest.vmid]?.node;
    if (to === undefined || to === name) continue;
    const alive = trouble.diedAt ?? memory.nodes[name]?.alive ?? trouble.startedAt;
    const recovered = { ...guest, to, dataLoss: dataLossOf(memory, guest.vmid, name, to, alive) };
    trouble.recovered = [...(trouble.recovered ?? []).filter(({ vmid }) => vmid !== guest.vmid), recovered];
    for (const [job, { guest: vmid, target }] of Object.entries(memory.jobs))
      if (vmid === guest.vmid && (target === to || target === name) && !trouble.rescue.some((one) => one.job === job))
        trouble.rescue.push({ job, returns: name });
  }
  for (const guest of trouble.recovered ?? []) {
    const { node, status } = world.guests[guest.vmid] ?? {};
    if (node === guest.to && status === 'running') guest.upAt ??= at;
    if (node !== name || guest.upAt !== undefined) continue;
    // It did not start there, and was given back.
    trouble.recovered = trouble.recovered?.filter((other) => other !== guest);
    trouble.rescue = trouble.rescue.filter(({ job }) => !job.startsWith(`${guest.vmid}-`));
  }
}

/** Whether HA is about to start a guest of the node from a replica, after which the node must stay off. */
function isSoonOff({ memory }: Saying, name: string, { kind, up }: NodeTrouble): boolean {
  if (kind !== 'node-lost' || up !== undefined || memory.disarm) return false;
  return Object.values(memory.jobs).some(({ guest }) => {
    const service = memory.services[sidOf(memory, guest)];
    if (service?.node !== name || service.stalled || (service.request ?? 'started') !== 'started') return false;
    return !/^(freeze|error)$/.test(service.crm ?? '');
  });
}

/** Says the node's trouble as it stands, unless that was said. */
export function sayTrouble(saying: Saying, name: string, node: NodeMemory, trouble: NodeTrouble): void {
  if (trouble.kind !== 'node-maintenance') seeRecovered(saying, name, trouble);
  noteEndangered(saying, name, trouble.rescue);
  const soonOff = trouble.rescue.length === 0 && isSoonOff(saying, name, trouble);
  trouble.stillDown = trouble.kind === 'node-maintenance' || trouble.up ? [] : stillDownOf(saying, name, trouble);
  const state = stateOf(node, trouble, saying.at);
  const evacuated = Object.values(node.evacuated ?? {});
  const { kind, startedAt, guests, stillDown, rescue, movedStopped, instead, cause } = trouble;
  const down = stillDown.map(({ vmid }) => vmid).join();
  const said = [
    kind,
    state,
    trouble.fencedAt !== undefined,
    cause,
    list(evacuated),
    rescue.length,
    movedStopped.length,
    down,
    list(guests),
    ...(soonOff ? ['soon off'] : []),
    ...(trouble.recovered ?? []).map(({ upAt }) => upAt),
  ].join(' ');
  if (said !== trouble.said) {
    const opens = trouble.said === undefined;
    trouble.said = said;
    delete trouble.instead;
    saying.say({
      kind,
      severity: severityOf(trouble),
      incident: `node/${name}`,
      phase: opens ? 'opens' : 'goes-on',
      node: name,
      at: trouble.at ?? saying.at,
      startedAt,
      guests,
      text: textOf(saying, name, node, trouble, state, soonOff),
      facts: {
        state,
        ...(cause || kind === 'node-lost' ? { cause: cause ?? causeWords(node) } : {}),
        ...(kind === 'node-maintenance' ? {} : { stillDown: plain(stillDown) }),
        ...(movedStopped.length ? { movedStopped: plain(movedStopped) } : {}),
        ...(rescue.length ? { rescue } : {}),
        ...(soonOff ? { soonOff } : {}),
        ...(trouble.recovered
          ? { recovered: trouble.recovered.map((guest) => ({ ...guest, dataLoss: { ...guest.dataLoss } })) }
          : {}),
        ...(trouble.fencedAt === undefined ? {} : { fencedAt: trouble.fencedAt }),
        ...(trouble.up === undefined ? {} : { up: trouble.up }),
        ...(kind === 'node-maintenance' ? { evacuated: plain(evacuated).map((guest) => ({ guest })) } : {}),
        ...(saying.memory.disarm && kind === 'node-lost' ? { disarmed: true } : {}),
        ...(instead ? { instead } : {}),
      },
    });
  }
  sayStalled(saying, name, node, trouble);
}

function severityOf({ kind, confirmed, recovered = [] }: NodeTrouble): Severity {
  if (kind === 'node-lost') return confirmed ? 'critical' : 'warning';
  return recovered.length > 0 ? 'warning' : 'notice';
}

const plain = (guests: readonly GuestName[]) => guests.map((guest) => ({ ...guest }));

function causeWords(node: NodeMemory): string {
  return node.cutSince === undefined ? 'no sign of life' : 'cut off: it answers, but has no quorum';
}

function stateOf(node: NodeMemory, trouble: NodeTrouble, at: number): string {
  if (trouble.kind !== 'node-lost') return trouble.wasAway ? 'away' : 'begins';
  if (trouble.up) return 'up';
  if (trouble.fencedAt !== undefined) return 'fenced';
  if (isCutOff(node, at)) return 'cut off';
  if (trouble.fenceSince !== undefined) return 'fencing';
  return trouble.confirmed ? 'lost' : 'silent';
}

function textOf(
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

function sayStalled(saying: Saying, name: string, node: NodeMemory, trouble: NodeTrouble): void {
  const services = Object.values(saying.memory.services).filter((service) => service.node === name);
  const held = services.some(({ crm }) => crm === 'fence') || (services.length === 0 && node.state === 'fence');
  const fencing = trouble.fencedAt === undefined && held;
  const { at } = saying;
  if (trouble.stalledSince === undefined) {
    if (!fencing || trouble.fenceSince === undefined || at - trouble.fenceSince <= FENCE_STALLED) return;
    trouble.stalledSince = at;
  } else if (fencing || trouble.fencedAt === undefined) return;
  const over = !fencing;
  const since = trouble.fenceSince ?? trouble.stalledSince;
  if (over) delete trouble.stalledSince;
  if (over) trouble.fenceSince = at;
  saying.say({
    kind: 'fencing-stalled',
    severity: 'critical',
    incident: `node/${name}`,
    phase: 'goes-on',
    node: name,
    at,
    startedAt: since,
    ...(over ? { endedAt: at } : {}),
    guests: trouble.guests.filter(({ sid }) => sid !== undefined),
    text: over
      ? `Node ${name} is fenced now, after ${duration(at - since)}`
      : [
          `Fencing STUCK: ${name}, for ${duration(at - since)}`,
          'HA starts its guests on no other node until it is fenced.',
          `Next: make sure that ${name} is off.`,
        ].join('\n'),
    facts: {},
  });
}

/** Whether a guest of that node is still down because its failover failed. */
export function hasFailed({ memory }: Saying, name: string): boolean {
  return Object.values(memory.services).some(
    ({ move, request = '' }) =>
      move?.failed && move.from === name && move.endedAt === undefined && !/^(stopped|ignored)$/.test(request),
  );
}

/** A lost or shut down node is there again; said once more when the last of its guests runs that HA gave up. */
export function sayBack(
  saying: Saying,
  name: string,
  node: NodeMemory,
  trouble: NodeTrouble,
  failed = hasFailed(saying, name),
): void {
  const at = trouble === node.unsolved ? node.backAt! : saying.at;
  const { startedAt, kind, confirmed, moved } = trouble;
  const brief = kind === 'node-lost' && !confirmed && moved === 0;
  if (trouble.said === undefined && !brief) sayTrouble(saying, name, node, trouble);
  noteEndangered(saying, name, trouble.rescue);
  const away = `${trouble.isFoundLate ? 'at most ' : ''}${duration(at - startedAt)}`;
  const ran = kind === 'node-lost' && moved === 0 && !node.cutSilent && isCutOff(node, at);
  saying.say({
    kind: brief ? 'node-unreachable-brief' : 'node-back',
    severity: brief ? 'warning' : 'info',
    incident: `node/${name}`,
    phase: failed ? 'goes-on' : 'ends',
    ...(!failed && trouble.givenUp?.length ? { unseen: true } : {}),
    node: name,
    at,
    startedAt,
    endedAt: at,
    text: brief
      ? `${name} answers again, after at most ${away}; nothing was moved`
      : ran
        ? `${name} has quorum again, after ${away}; it ran all the time`
        : `${name} is back, after ${away}`,
    facts: {
      ...(brief ? { instead: ['node-lost'] satisfies News['kind'][] } : {}),
      ...(trouble.rescue.length ? { rescue: trouble.rescue } : {}),
      ...(saying.memory.aftermath?.[name] ? { followed: true } : {}),
      ...(failed || ran ? { stillDown: [] } : {}),
      ...(failed ? { up: at } : {}),
    },
  });
  if (trouble !== node.unsolved) end(node, at);
  if (failed) node.unsolved = trouble;
  else delete node.unsolved;
}

/** The end of a reboot or a maintenance. */
export function leave(
  saying: Saying,
  name: string,
  node: NodeMemory,
  kind: 'node-reboot' | 'node-back-from-maintenance',
): void {
  const { at } = saying;
  const trouble = node.open!;
  const { startedAt } = trouble;
  if (kind === 'node-back-from-maintenance') {
    end(node, at);
    // A slow client sees them home in the same look.
    node.movedBack ??= {};
    sayMovedBack(saying, name, node);
    return;
  }
  saying.say({
    kind,
    severity: 'notice',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at,
    startedAt,
    endedAt: at,
    guests: trouble.guests,
    text: `${name} has rebooted, in ${duration(at - startedAt)}`,
    facts: {
      movedGuests: [],
      ...(saying.memory.aftermath?.[name] ? { followed: true } : {}),
      ...(trouble.instead ? { instead: trouble.instead } : {}),
    },
  });
  end(node, at);
}

/** Back from maintenance, and which of its guests are home again. */
export function sayMovedBack(saying: Saying, name: string, node: NodeMemory): void {
  const home = Object.values(node.movedBack ?? {});
  saying.say({
    kind: 'node-back-from-maintenance',
    severity: 'info',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at: node.backAt ?? saying.at,
    text: [`${name} is back from maintenance`, ...(home.length ? [`Moved back: ${guestNames(home)}`] : [])].join('\n'),
    facts: { movedBack: plain(home) },
  });
}

function end(node: NodeMemory, at: number): void {
  delete node.open;
  forgetCut(node);
  node.backAt = at;
}
