import { z } from 'zod';
import type { DetectorWorld, Observation } from '../../../../core/news.ts';
import { MOST_CONTAINERS, MOST_UNITS } from '../../../../core/services.ts';
import { MINUTE } from '../../../../core/time-units.ts';
import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import { guestRows } from '../../resources.ts';
import { ANSWERED, askedNodeOf, nextReading, nodeEndpoint, type Readings } from '../readings.ts';
import type { Ask, Scene } from '../system.ts';
import { containerOf, type Guest, isRemoved, namedContainers, unitsNamedFor } from './named.ts';
import { isFault, nextUnit, type Unit, unitFacts } from './unit-state.ts';

/** Asks about the services in containers, and remembers the answers. Times are epoch seconds. */

export interface UnitsMemory {
  /** Whether each node answers. What it says is kept by container, since those move. */
  readonly asked: Readings<true>;
  /** By vmid. */
  readonly containers: Record<string, Container>;
}

export interface Container {
  /** The node that last answered for it. */
  node: string;
  /** By name. */
  readonly units: Record<string, Unit>;
  /** Why its last answer showed nothing. */
  why?: string;
  startedAt?: number;
  stoppedAt?: number;
}

const answerSchema = z.object({
  containers: z.array(
    z.union([
      z.object({ vmid: z.int(), state: z.literal('ok'), facts: z.array(unitFacts) }),
      z.object({ vmid: z.int(), state: z.enum(['absent', 'hangs', 'failed', 'refused']), why: z.string() }),
    ]),
  ),
});

/** How long a container may take to start its services, and to come back when it is rebooted. */
const CONTAINER_START_TIME = 3 * MINUTE;

export const unitKey = (vmid: number | string, unit: string): string => `services/${vmid}/${unit}`;

const isMoving = ({ lock, hastate }: Guest): boolean =>
  lock === 'migrate' || /^(migrate|relocate)$/.test(hastate ?? '');

/** Under the lock of a backup a container may run for hours, so it is asked then too. */
export const isAskable = (guest: Guest): boolean => guest.status === 'running' && !isMoving(guest);

export function unitAsks({ asked }: UnitsMemory, { world }: Scene): Ask[] {
  const { pace, withAgent } = world.limits;
  const running = namedContainers(world).filter(({ guest }) => isAskable(guest));
  return [...Map.groupBy(running, ({ guest }) => guest.node)]
    .filter(([node]) => world.nodes[node]?.online && withAgent.includes(node))
    .map(([node, all]) => ({
      endpoint: nodeEndpoint(node, 'ctunits'),
      every: asked[node]?.failed?.status === ANSWERED.refused ? Math.max(pace.systems, pace.health) : pace.systems,
      fields: {
        containers: all
          .slice(0, MOST_CONTAINERS)
          .map(({ guest, units }) => ({ vmid: guest.vmid, units: units.slice(0, MOST_UNITS) })),
      },
    }));
}

export function seeUnits({ asked, containers }: UnitsMemory, observation: Observation, { at, world }: Scene): void {
  const node = askedNodeOf(observation.endpoint);
  const { good, failed } = nextReading(undefined, answerSchema, observation);
  if (good) asked[node] = { good: { at, facts: true } };
  else asked[node] = { ...asked[node], failed };
  for (const answer of good?.facts.containers ?? []) {
    const guest = world.guests[answer.vmid];
    // It was stopped, frozen or moved while the question was on its way.
    if (answer.state === 'absent' || (guest && (guest.node !== node || !isAskable(guest)))) continue;
    const container = containers[answer.vmid] ?? { node, units: {} };
    containers[answer.vmid] = container;
    container.node = node;
    if (answer.state === 'ok') container.why = undefined;
    else container.why = answer.why.slice(0, 200);
    if (answer.state === 'ok') recordUnits(container, answer.facts, at);
  }
}

function recordUnits({ units, startedAt }: Container, all: readonly z.output<typeof unitFacts>[], at: number): void {
  const isStarting = startedAt !== undefined && at >= startedAt && at - startedAt < CONTAINER_START_TIME;
  for (const facts of all) {
    const before = Object.hasOwn(units, facts.name) ? units[facts.name] : undefined;
    const unit = nextUnit(before, facts, at);
    if (!isStarting || !isFault(unit.state)) units[facts.name] = unit;
  }
}

/** A reboot between two polls shows only in the uptime. */
export function seeUptimes({ containers }: UnitsMemory, { data, at }: Observation): void {
  if (Object.keys(containers).length === 0) return;
  for (const { vmid, status, uptime } of guestRows(data)) {
    const container = containers[vmid];
    if (!container) continue;
    if (status === 'stopped') container.stoppedAt ??= at;
    else container.stoppedAt = undefined;
    if (uptime && uptime < CONTAINER_START_TIME) container.startedAt = at - uptime;
    else container.startedAt = undefined;
  }
}

/** Forgets the services that are no longer to be seen. It returns why, by the keys of their troubles. */
export function forgetUnseen({ asked, containers }: UnitsMemory, context: Scene): Record<string, string> {
  const { world } = context;
  const ended: Record<string, string> = {};
  for (const [id, container] of Object.entries(containers)) {
    const vmid = Number(id);
    const configured = unitsToMonitor(vmid, container, world);
    const whyContainerUnseen = whyUnseen(vmid, container, context);
    for (const unit of Object.keys(container.units)) {
      if (whyContainerUnseen === undefined && configured.includes(unit)) continue;
      const why = whyContainerUnseen ?? 'the config no longer names it';
      ended[unitKey(vmid, unit)] = `${unit} in ${guestName(containerOf(vmid, world))}: ${why}`;
      delete container.units[unit];
    }
    if (whyContainerUnseen !== undefined || configured.length === 0) delete containers[id];
  }
  const used = new Set(namedContainers(world).map(({ guest }) => guest.node));
  for (const node in asked) if (world.limits.systems.services && !used.has(node)) delete asked[node];
  return ended;
}

/** A replay without a config assesses what its recording holds. */
function unitsToMonitor(vmid: number, { units }: Container, world: DetectorWorld): string[] {
  const guest = world.guests[vmid];
  if (guest && world.limits.systems.services) return unitsNamedFor(guest, world);
  return Object.keys(units);
}

function whyUnseen(vmid: number, { stoppedAt }: Container, { at, world }: Scene): string | undefined {
  const guest = world.guests[vmid];
  if (!guest) return isRemoved(vmid, world) ? 'the container was removed' : undefined;
  const tag = ignoringTag('services', vmid, world);
  if (tag) return `the container has the tag ${tag}`;
  const isOff = stoppedAt !== undefined && at - stoppedAt >= CONTAINER_START_TIME && !isMoving(guest);
  return isOff ? 'the container is stopped' : undefined;
}
