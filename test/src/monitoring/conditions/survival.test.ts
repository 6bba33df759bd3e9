import { expect, test } from 'vitest';
import type { Verdict } from '../../../../src/core/alerts/outcome.ts';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { SurvivalVerdict } from '../../../../src/core/ha/survival-check.ts';
import { SURVIVAL_ENDPOINT } from '../../../../src/monitoring/conditions/survival.ts';
import { outcomesIn } from '../../../../src/monitoring/outcomes.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

const START = 1_800_000_000;
const GUEST = { vmid: 103, name: 'db', type: 'lxc' } as const;

function verdict(state: Verdict, node = 'ovh1', more: Partial<SurvivalVerdict> = {}): SurvivalVerdict {
  return { outcome: { question: 'survival', guest: GUEST, node, ...state }, ...more };
}
const [GOOD, BAD] = [{ state: 'good' }, { state: 'bad', why: 'ovh2 has no copy of rootfs' }] as const;
const [good, bad] = [verdict(GOOD), verdict(BAD)];
const withDevice = verdict({ ...GOOD, survival: { hasUncheckedDevices: true } } as Verdict, 'ovh1', {
  isUnderHa: true,
});
const unread = verdict({ state: 'unknown', why: 'not checked' }, 'ovh1', { isUnread: true });

type Check = readonly [minute: number, answer: SurvivalVerdict | 'fails', during?: 'drain' | 'disarmed'];

/** Returns what is posted at which minute, and the state of the outcomes at the end. */
function play(checks: readonly Check[]) {
  const driver = new PlainDetectorDriver();
  driver.sees('/cluster/resources', [{ ...GUEST, node: 'ovh1', status: 'running', hastate: 'started' }], START);
  const posted = checks.flatMap(([minute, answer, during]) => {
    const check = { verdicts: { 103: answer }, nodes: {}, isHaDisarmed: during === 'disarmed' };
    const failure = answer === 'fails' ? { status: 0, error: 'no answer' } : {};
    const news = driver.sees(
      SURVIVAL_ENDPOINT,
      { check, isUnsettled: during === 'drain' },
      START + minute * MINUTE,
      failure,
    );
    return news.map(({ phase }) => `${phase} ${minute}`);
  });
  const outcomes = outcomesIn(driver.memory, START + (checks.at(-1)?.[0] ?? 0) * MINUTE);
  const states = outcomes.filter(({ question }) => question === 'survival').map(({ state }) => state);
  return [posted.join(), states.join()];
}

const NEXT_DAY = DAY / MINUTE;

// biome-ignore format: this is a table
test.each<[string, string, string, ...Check[]]>([
  ['is posted at once by the very first check', 'opens 0', 'bad', [0, bad]],
  ['waits for a second check later on', '', 'excused', [0, good], [60, bad]],
  ['is posted once when that agrees', 'opens 65', 'bad', [0, good], [60, bad], [65, bad], [70, bad]],
  ['is not posted if it was only half set up', '', 'good', [0, good], [60, bad], [65, good]],
  ['is resolved when it is mended', 'opens 0,ends 5', 'good', [0, bad], [5, good]],
  ['is not resolved by a first copy that is under way', 'opens 0', 'excused', [0, bad], [5, verdict(GOOD, 'ovh1', { isUndecided: true })]],
  ['is not resolved by an unknown verdict', 'opens 0', 'unknown', [0, bad], [5, verdict({ state: 'unknown', why: 'a new rule' })]],
  ['gets no tick over a device that cannot be checked', '', 'unknown', [0, withDevice]],
  ['is resolved when all else is mended, although a device cannot be checked', 'opens 0,ends 5', 'unknown', [0, bad], [5, withDevice]],
  ['is not resolved by a stop', 'opens 0', 'bad', [0, bad], [5, verdict(BAD, 'ovh1', { isUndecided: true })]],
  ['is not posted while HA keeps it stopped', '', '', [0, verdict(BAD, 'ovh1', { isUndecided: true })]],
  ['keeps its verdict while its node is away', 'opens 0', 'bad', [0, bad], [5, verdict(GOOD, 'ovh1', { isUnread: true })]],
  ['keeps its verdict if it cannot be read once', '', 'good', [0, good], [60, unread], [120, good], [180, unread]],
  ['is not checked if it cannot be read twice', '', 'unknown', [0, good], [60, unread], [120, unread]],
  ['is not resolved because it cannot be read', 'opens 0', 'unknown', [0, bad], [5, unread], [10, unread]],
  ['is not posted during a drain', '', 'good', [0, good], [60, bad, 'drain'], [65, bad, 'drain']],
  ['is not resolved because a drain has moved it', 'opens 0', 'bad', [0, bad], [60, verdict(GOOD, 'ovh3'), 'drain']],
  ['is resolved during a drain if it was mended in its place', 'opens 0,ends 60', 'good', [0, bad], [60, good, 'drain']],
  ['is not resolved because HA is disarmed', 'opens 0', 'bad', [0, bad], [60, good, 'disarmed']],
  ['is posted after a day although a node stays off', `opens ${NEXT_DAY + 5}`, 'bad', [0, good], [NEXT_DAY, bad, 'drain'], [NEXT_DAY + 5, bad, 'drain']],
  ['is not checked if the first check fails', '', 'unknown', [0, 'fails']],
  ['keeps its verdict over one check that fails', '', 'good', [0, good], [60, 'fails']],
  ['is not checked if they go on failing', '', 'good,unknown', [0, good], [60, 'fails'], [75, 'fails']],
  ['is checked again after that', '', 'good', [0, 'fails'], [20, good]],
])('a guest that HA may not start %s', (_name, posted, states, ...checks) => {
  expect(play(checks)).toEqual([posted, states]);
});
