import { z } from 'zod';
import { MINUTE } from '../../../core/basics/time-units.ts';
import { SYSTEMD_UNIT_NAME } from '../../../core/systems/systemd-units.ts';

/** Says what the properties of a unit mean, from one answer to the next. Times are epoch seconds. */

const word = z.string().regex(/^[a-z0-9-]{1,24}$/);

/** LoadState, ActiveState, SubState, Result, Type, RemainAfterExit and NRestarts of `systemctl show`. */
export const systemdUnitFacts = z.object({
  name: z.string().regex(SYSTEMD_UNIT_NAME),
  load: word,
  active: word,
  sub: word.optional(),
  result: word.optional(),
  type: word.optional(),
  remains: word.optional(),
  restarts: z.number().optional(),
});
type UnitFacts = z.output<typeof systemdUnitFacts>;

/** `done`: a job that ended successfully, and is not meant to keep running. `stuck`: it is starting or stopping. */
export type UnitState = 'running' | 'done' | UnitFault;
export type UnitFault = 'failed' | 'looping' | 'stopped' | 'masked' | 'missing' | 'stuck';

export interface MonitoredUnit {
  readonly at: number;
  readonly state: UnitState;
  readonly result?: string;
  /**
   * The restarts as systemd counts them. The count begins anew when somebody starts the unit, and with the container.
   */
  readonly restarts: number;
  /** When the last few restarts were seen. */
  readonly restartedAt: readonly number[];
}

export const isUnitFault = (state: UnitState): state is UnitFault => state !== 'running' && state !== 'done';

/** So many restarts within so many seconds are a loop. It is over when there was none for as long. */
export const RESTART_LOOP = { restarts: 3, seconds: 15 * MINUTE };

export function trackUnit(before: MonitoredUnit | undefined, facts: UnitFacts, at: number): MonitoredUnit {
  const { restarts = 0, result } = facts;
  const isRecent = (time: number) => time <= at && at - time < RESTART_LOOP.seconds;
  const newRestarts = before && isRecent(before.at) ? Math.max(0, restarts - before.restarts) : 0;
  const restartedAt = [
    ...(before?.restartedAt.filter(isRecent) ?? []),
    ...Array<number>(Math.min(newRestarts, RESTART_LOOP.restarts)).fill(at),
  ].slice(-RESTART_LOOP.restarts);
  const restartsForLoop = before?.state === 'looping' ? 1 : RESTART_LOOP.restarts;
  const isLooping = restartedAt.length >= restartsForLoop;
  return { at, state: classifyUnit(facts, isLooping, before?.state), result, restarts, restartedAt };
}

function classifyUnit(facts: UnitFacts, isLooping: boolean, before: UnitState | undefined): UnitState {
  const { load, active, sub } = facts;
  if (active === 'inactive') return inactiveState(facts);
  if (active === 'failed') return load === 'not-found' ? 'missing' : 'failed';
  // Between its crashes it runs, so only the count shows the loop.
  if (isLooping) return 'looping';
  if (/^(active|reloading|refreshing)$/.test(active)) return 'running';
  if (sub?.startsWith('auto-restart')) return 'failed';
  // Another try proves nothing yet.
  if (before && isUnitFault(before)) return before;
  return facts.type === 'oneshot' ? 'running' : 'stuck';
}

function inactiveState({ load, type, remains, result }: UnitFacts): UnitState {
  if (load === 'not-found') return 'missing';
  if (load === 'masked') return 'masked';
  if (load !== 'loaded') return 'failed';
  if (type === 'oneshot' && remains === 'no' && result === 'success') return 'done';
  return 'stopped';
}
