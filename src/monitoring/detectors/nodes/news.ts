import type { GuestName, Severity } from '../../../core/news.ts';
import { duration } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import { noteEndangered } from '../ha/aftermath.ts';
import type { NodeMemory, NodeTrouble, Saying } from '../ha/memory.ts';
import { isCutOff } from './evidence.ts';
import { isSoonOff, seeRecovered, stillDownOf } from './guests.ts';
import { textOf } from './words.ts';

/** What is said of a node that is away, each milestone once. */

/** A fence that takes longer is stuck: 50 to 70 s are normal (pve-ha-manager 5.2). */
const FENCE_STALLED = 150;

const list = (guests: readonly GuestName[]) => guests.map(guestName).join(', ');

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

export const plain = (guests: readonly GuestName[]) => guests.map((guest) => ({ ...guest }));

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
