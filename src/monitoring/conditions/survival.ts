import { worded } from '../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import { type DetectorWorld, endsAs } from '../../core/alerts/news.ts';
import type { Outcome } from '../../core/alerts/outcome.ts';
import { SURVIVAL_NEWS } from '../../core/alerts/survival-text.ts';
import { DAY, MINUTE } from '../../core/basics/time-units.ts';
import { ARM_HA, HA_DISARMED_KEY } from '../../core/ha/ha.ts';
import type { SurvivalCheck, SurvivalVerdict } from '../../core/ha/survival-check.ts';
import { cardText } from '../../core/text/card-text.ts';
import { guestPart } from '../../core/text/parts.ts';
import { defineCondition } from '../detection/condition.ts';
import { configQuery } from '../detection/guest-configs.ts';
import { isGuestOutOfSight } from '../detection/rights/sight.ts';
import type { OpenTroubles, Trouble } from '../detection/tracking.ts';

/** Posts the guests that HA may take to a node where they do not start. src/core/ha/survival.ts judges them. */

/** This is no path of Proxmox: polling/survival-poller.ts makes its answers. */
export const SURVIVAL_ENDPOINT = 'bascule:survival';

export interface SurvivalAnswer {
  readonly check: SurvivalCheck;
  /** A node is away or in maintenance, or has only just returned, so guests are not where they belong. */
  readonly isUnsettled: boolean;
}

interface Memory {
  check?: SurvivalCheck;
  /** When every verdict was last replaced. */
  renewedAt?: number;
  failure?: { why: string; since: number };
}

/** `isFromBefore` says that the very first check found it. */
type Told = { readonly vmid: number; readonly reason: string; readonly isFromBefore: boolean };
type MemoryWithAlerts = Memory & { readonly open: OpenTroubles<Told> };

/** HA, its rule and a replication job are set up one after the other, so the next check has to agree. */
const CONFIRMED_AFTER = 4 * MINUTE;
/** With the second check, a change by hand is then posted within a quarter of an hour. */
const READ_CONFIG_EVERY = 8 * MINUTE;
/** The earlier verdicts stand in for a check that fails, but not for long. */
const FAILURE_SHOWN_AFTER = 15 * MINUTE;

export const survivalDetector = defineCondition<Memory, Told>({
  name: 'survival',
  kinds: { bad: 'ha-may-not-start', ok: 'ha-can-start' },
  postsAgainOn: ['reason'],
  hasNoDuration: true,
  initialMemory: {},
  readsEndpoint: (endpoint) => endpoint === SURVIVAL_ENDPOINT,
  readAnswer(memory, { at, status, data, error = '' }, { world, open }) {
    if (status !== 200) {
      memory.failure = { why: error, since: Math.min(at, memory.failure?.since ?? at) };
      return undefined;
    }
    const isFirst = memory.check === undefined;
    const verdicts = takeVerdicts(memory, data as SurvivalAnswer, at);
    // Proxmox leaves a guest that the token may no longer see out of its lists, as if it had left HA.
    const isUndecided = (vmid: number) =>
      isGuestOutOfSight(world, vmid) || verdicts[vmid]?.isUndecided || verdicts[vmid]?.outcome.state === 'unknown';
    return {
      troubles: Object.values(verdicts).flatMap((verdict) => troubleOf(verdict, isFirst, open)),
      isUnknown: (key) => open[key]?.told !== undefined && isUndecided(open[key].told.vmid),
      endOf({ vmid }) {
        const listed = world.guests[vmid];
        const guest = { vmid, name: listed?.name };
        let title = cardText`HA can start ${guestPart(guest)} on another node`;
        if (!listed) title = cardText`${guestPart(guest)} is gone`;
        else if (!verdicts[vmid]?.isUnderHa) title = cardText`HA no longer moves ${guestPart(guest)}`;
        else if (verdicts[vmid].outcome.survival?.hasUncheckedDevices)
          title = cardText`${title} that has its mapped devices`;
        return { ...endsAs(listed !== undefined), guest, ...worded(title) };
      },
    };
  },
  queries: (_memory, world) => promisedGuests(world).flatMap((guest) => configQuery(guest, READ_CONFIG_EVERY)),
  outcomes: survivalOutcomes,
});

/** HA or a replication job is to bring these guests back. polling/survival-poller.ts overhears their configs. */
function promisedGuests({ guests, syncs, nodes }: DetectorWorld) {
  if (Object.keys(nodes).length < 2) return [];
  const replicated = new Set(Object.values(syncs).map(({ guest }) => guest));
  return Object.values(guests).filter(({ vmid, hastate }) => hastate !== undefined || replicated.has(vmid));
}

/**
 * A drain or an outage moves guests, and their verdicts would change with each move. For a day, they therefore neither
 * raise an alert nor end one. A guest that has stayed where it was can still be mended.
 */
function takeVerdicts(memory: Memory, { check, isUnsettled }: SurvivalAnswer, at: number): SurvivalCheck['verdicts'] {
  const isHeld = (isUnsettled || check.isHaDisarmed) && Math.abs(at - (memory.renewedAt ?? -Infinity)) < DAY;
  const before = memory.check?.verdicts ?? {};
  const verdicts: Record<number, SurvivalVerdict> = isHeld && check.isHaDisarmed ? { ...before } : {};
  for (const [vmid, fresh] of Object.entries(check.verdicts).map(([key, one]) => [Number(key), one] as const)) {
    const old = before[vmid];
    const hasMoved = old !== undefined && old.outcome.node !== fresh.outcome.node;
    const isNewlyBad = fresh.outcome.state === 'bad' && old?.outcome.state !== 'bad';
    const keepsOld = isHeld && (hasMoved || isNewlyBad || check.isHaDisarmed);
    const verdict = keepsOld ? old : withStandIn(fresh, old);
    if (verdict) verdicts[vmid] = verdict;
  }
  memory.check = { ...check, verdicts };
  if (!isHeld) memory.renewedAt = at;
  delete memory.failure;
  return verdicts;
}

/** An earlier verdict stands in for as long as the guest's node is away, but only once for a guest that cannot be read. */
function withStandIn(fresh: SurvivalVerdict, old: SurvivalVerdict | undefined): SurvivalVerdict {
  if (!fresh.isUnread || !old) return fresh;
  if (fresh.outcome.state !== 'unknown') return old;
  return old.isUnread ? fresh : { ...old, isUnread: true };
}

function troubleOf(verdict: SurvivalVerdict, isFirst: boolean, open: Readonly<OpenTroubles<Told>>): Trouble<Told>[] {
  const { outcome, next, offers, isUndecided } = verdict;
  if (outcome.state !== 'bad' || !outcome.guest || isUndecided) return [];
  const { guest, why } = outcome;
  const key = ALERT_KEYS.survival.of(guest);
  const isFromBefore = open[key]?.told?.isFromBefore ?? isFirst;
  const title = cardText`HA may NOT START ${guestPart(guest)} if its node fails`;
  return [
    {
      key,
      told: { vmid: guest.vmid, reason: why, isFromBefore },
      after: isFirst ? 0 : CONFIRMED_AFTER,
      severity: 'warning',
      ...SURVIVAL_NEWS,
      guest,
      offers,
      parts: outcome.reasons,
      facts: { reason: why, isFromBefore: isFromBefore || undefined },
      ...worded(title, [`${why}.`], next ? { id: 'make-startable', says: next, needs: [] } : undefined),
    },
  ];
}

export function survivalOutcomes(memory: MemoryWithAlerts, world: DetectorWorld, at: number): Outcome[] {
  const { check, failure, open } = memory;
  const judged = Object.values(check?.verdicts ?? {}).flatMap(({ outcome, isUndecided, isUnderHa }): Outcome[] => {
    if (!outcome.guest || !(outcome.guest.vmid in world.guests)) return [];
    const alert = open[ALERT_KEYS.survival.of(outcome.guest)];
    if (outcome.state === 'bad' && alert?.told) return [outcome];
    if (isUndecided)
      return alert?.told ? [{ ...outcome, state: 'excused', by: 'its next copy', until: at + 5 * MINUTE }] : [];
    if (isUnderHa && outcome.survival?.hasUncheckedDevices)
      return [{ ...outcome, state: 'unknown', why: 'the mapped devices of other nodes cannot be checked' }];
    if (outcome.state !== 'bad') return [outcome];
    return [{ ...outcome, state: 'excused', by: `a second check (${outcome.why})`, until: at + 5 * MINUTE }];
  });
  const outcomes = withDisarmedHa(judged, world);
  if (!failure || (check && at - failure.since < FAILURE_SHOWN_AFTER)) return outcomes;
  const isPromised = Object.keys(world.syncs).length > 0 || Object.values(world.guests).some(({ hastate }) => hastate);
  const unchecked: Outcome = { question: 'survival', state: 'unknown', why: `not checked: ${failure.why}` };
  return isPromised ? [...outcomes, unchecked] : outcomes;
}

/** The verdicts are about the set-up. While HA is disarmed, it starts no guest elsewhere, however well that is set up. */
function withDisarmedHa(judged: readonly Outcome[], world: DetectorWorld): Outcome[] {
  const running = (world.guestsOfDisarmedHa?.() ?? [])
    .flatMap((vmid) => world.guests[vmid] ?? [])
    .filter(({ status }) => status !== 'stopped');
  const why = `HA is disarmed until somebody runs ${ARM_HA}`;
  const disarmed = running.map(({ vmid, name, type, node }): Outcome => {
    return { question: 'survival', guest: { vmid, name, type }, node, alertKey: HA_DISARMED_KEY, state: 'bad', why };
  });
  const vmids = new Set(running.map(({ vmid }) => vmid));
  return [...disarmed, ...judged.filter(({ guest, state }) => state === 'bad' || !vmids.has(guest?.vmid ?? 0))];
}

/** The alerts of these guests can neither stay for a reason nor end, until a copy of their disks has been made. */
export const guestsAwaitingCopies = ({ check, open }: MemoryWithAlerts): number[] =>
  Object.values(open).flatMap(({ told }) => {
    if (!told) return [];
    const verdict = check?.verdicts[told.vmid];
    return verdict?.isUndecided && verdict.outcome.state === 'good' ? told.vmid : [];
  });

/** The guests that may not come back, whether that is a problem or only a remark. */
export const weakGuestsIn = ({ check }: Memory): number[] =>
  Object.values(check?.verdicts ?? {}).flatMap(({ outcome: { guest, state, survival } }) =>
    guest && (state !== 'good' || survival?.remark) ? guest.vmid : [],
  );
