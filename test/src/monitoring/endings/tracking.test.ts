import { describe, expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { type DetectorWorld, NO_LONGER_SEEN, PROVEN_WELL } from '../../../../src/core/alerts/news.ts';
import { DEFAULT_MONITORING_LIMITS } from '../../../../src/monitoring/detectors/index.ts';
import { detectorForSystem } from '../../../../src/monitoring/systems/detector.ts';
import { assessEnds, type DetectedTrouble, type SystemAssessment } from '../../../../src/monitoring/systems/system.ts';
import {
  type Assessment,
  type OpenTroubles,
  type Trouble,
  trackTroubles,
} from '../../../../src/monitoring/systems/tracking.ts';
import { alertStateOf } from '../alert-state.ts';

/** The rules that all lasting troubles share. Times are seconds. */

const kinds = { bad: 'network-trouble', ok: 'network-ok' } as const;

interface Told {
  readonly title?: string;
  readonly level?: number;
  readonly note?: string;
}

const trouble = (more: Partial<Trouble<Told>> = {}): Trouble<Told> => ({
  key: 'bond',
  told: { title: 'down', level: 1 },
  severity: 'warning',
  ...worded('down'),
  ...more,
});

function track(open: OpenTroubles<Told>, at: number, assessment: Partial<Assessment<Told>>, hasNoDuration?: true) {
  const rules = { kinds, postsAgainOn: ['title', 'level'], hasNoDuration } as const;
  return trackTroubles(rules, open, { troubles: [], endOf: () => undefined, ...assessment }, at);
}

const posted = (): OpenTroubles<Told> => ({ bond: { since: 1000, told: trouble().told } });

describe('at 2000, a trouble that is known since 1000', () => {
  test.each<[string, Partial<Trouble<Told>>, OpenTroubles<Told>[string], boolean]>([
    ['has no wait', {}, { since: 1000 }, true],
    ['has just lasted its wait', { after: 1000 }, { since: 1000 }, true],
    ['has not', { after: 1001 }, { since: 1000 }, false],
    ['has, but only an old answer shows it', { after: 1000, seenAt: 1999 }, { since: 1000 }, false],
    ['is only shown in the report', { after: 'shown' }, { since: 1000 }, false],
    ['is excused by a node that is away', { after: 300, excusedFor: 1001 }, { since: 1000 }, false],
    ['has used up that excuse', { after: 300, excusedFor: 1000 }, { since: 1000 }, true],
    ['is too urgent for an excuse', { after: 299, excusedFor: 5000 }, { since: 1000 }, true],
    ['is excused while its node starts', { after: 300 }, { since: 1000, excusedUntil: 2001 }, false],
    ['is no longer excused once its node has started', { after: 300 }, { since: 1000, excusedUntil: 2000 }, true],
  ])('%s', (_, timing, bond, isPosted) => {
    const news = track({ bond }, 2000, { troubles: [trouble(timing)] });
    expect(news).toMatchObject(
      isPosted ? [{ kind: kinds.bad, phase: 'opens', incident: 'bond', startedAt: 1000 }] : [],
    );
  });
});

test.each([
  ['what it says itself', { since: 500, seenAt: 900 }, 500],
  ['the answer that shows it', { since: 950, seenAt: 900 }, 900],
  ['the present, if the clock was set back', { since: 9000, seenAt: 9000 }, 1000],
])('a new trouble begins at %s', (_, timing, startedAt) => {
  expect(track({}, 1000, { troubles: [trouble(timing)] })).toMatchObject([{ startedAt }]);
});

test('a node that is back has five minutes to start', () => {
  const open: OpenTroubles<Told> = {};
  track(open, 1000, { troubles: [trouble({ after: 300, excusedFor: 3600 })] });
  expect(open).toEqual({ bond: { since: 1000, excusedUntil: 1300 } });
});

test.each<[string, Told, Told, boolean]>([
  ['nothing has changed', { title: 'down', level: 1 }, { title: 'down', level: 1 }, false],
  ['one watched field has', { title: 'down', level: 1 }, { title: 'down', level: 2 }, true],
  ['another field has', { title: 'down', note: 'a' }, { title: 'down', note: 'b' }, false],
  ['an earlier release did not store the field', { title: 'down' }, { title: 'down', level: 2 }, false],
])('a posted trouble is posted again, or not, when %s', (_, before, told, isPosted) => {
  const open = { bond: { since: 1000, told: before } };
  const news = track(open, 1001, { troubles: [trouble({ told, after: 600 })] });
  expect(news.map(({ phase }) => phase)).toEqual(isPosted ? ['goes-on'] : []);
  expect(open.bond.told).toEqual(isPosted ? told : { ...told, ...before });
});

describe('a trouble that is no longer found', () => {
  const well = () => ({ ...PROVEN_WELL, ...worded('up') });
  const gone = () => ({ ...NO_LONGER_SEEN, ...worded('gone') });

  test.each<[string, OpenTroubles<Told>, Partial<Assessment<Told>>, string[], boolean]>([
    ['is proved well', posted(), { endOf: well }, ['resolved'], false],
    ['is gone', posted(), { endOf: gone }, ['no longer seen'], false],
    ['has no known end', posted(), {}, [], true],
    ['is not in the answer', posted(), { endOf: well, isUnknown: () => true }, [], true],
    ['was never posted', { bond: { since: 1000 } }, { endOf: well }, [], false],
    ['was never posted, and is not in the answer', { bond: { since: 1000 } }, { isUnknown: () => true }, [], true],
  ])('and %s', (_, open, assessment, alertStates, isKept) => {
    expect(track(open, 2000, assessment).map(alertStateOf)).toEqual(alertStates);
    expect('bond' in open).toBe(isKept);
  });

  test('says how long it lasted, unless its rules have no duration', () => {
    const end = { kind: kinds.ok, incident: 'bond', at: 2000 };
    expect(track(posted(), 2000, { endOf: well })).toMatchObject([{ ...end, startedAt: 1000, endedAt: 2000 }]);
    expect(track(posted(), 2000, { endOf: well }, true)).toMatchObject([{ startedAt: undefined, endedAt: undefined }]);
    expect(track({}, 2000, { troubles: [trouble()] }, true)).toMatchObject([{ startedAt: undefined }]);
  });
});

describe('the trouble of a system is no longer found', () => {
  const key = 'network/ovh1/bond0';
  const found: DetectedTrouble = {
    ...{ key, severity: 'warning', title: 'bond0 is down', means: [], seenAt: 0, after: 0 },
    ...{
      next: { id: 'check-cable', says: 'check the cable.' },
      subject: 'bond0',
      over: 'bond0 is up',
      nodes: ['ovh1'],
    },
  };
  const assessed = (more: Partial<SystemAssessment>) =>
    ({ troubles: [], isHealthy: () => false, ...more }) as SystemAssessment;
  const healthy = assessed({ isHealthy: (asked) => asked === key });
  const ignoring = (...ignore: string[]) =>
    ({ limits: { systems: { ...DEFAULT_MONITORING_LIMITS.systems, ignore } } }) as unknown as DetectorWorld;

  test.each<[string, SystemAssessment | undefined, string[], string, string]>([
    ['it is healthy', healthy, [], 'resolved', 'bond0 is up'],
    ['it is healthy, in words of its own', { ...healthy, ended: { [key]: 'mended' } }, [], 'resolved', 'mended'],
    ['something else is ignored', healthy, ['network/ovh1/bond'], 'resolved', 'bond0 is up'],
    ['it is not known to be healthy', assessed({}), [], 'no longer seen', 'bond0'],
    ['it was removed', assessed({ ended: { [key]: 'removed' } }), [], 'no longer seen', 'removed'],
    ['the system is gone', undefined, [], 'no longer seen', 'bond0'],
    ['its node is ignored', healthy, ['network/OVH1'], 'no longer seen', 'bond0 is ignored in the config'],
    ['the system is ignored', healthy, ['network'], 'no longer seen', 'bond0 is ignored in the config'],
  ])('%s', (_, later, ignored, alertState, text) => {
    const assessments = [assessed({ troubles: [found] }), later];
    const detector = detectorForSystem({
      ...{ system: 'network', title: 'Network', kinds, initialMemory: {} },
      ...{ queries: () => [], readsEndpoint: () => false, record() {}, assess: () => assessments.shift() },
    });
    const memory = structuredClone(detector.initialMemory);
    expect(detector.passTime(memory, 0, ignoring())).toMatchObject([{ phase: 'opens' }]);
    const news = detector.passTime(memory, 60, ignoring(...ignored));
    expect(news.map(alertStateOf)).toEqual([alertState]);
    expect(news).toMatchObject([
      { text, kind: kinds.ok, node: 'ovh1', facts: { system: 'network', subject: 'bond0' } },
    ]);
  });

  test('its report leaves out ignored advice, and what only the alerts need', () => {
    const advice = ['network/ovh1', 'network/ovh2'].map((about) => ({ key: about, says: 'x', next: 'y' }));
    const reportOf = (assessment: SystemAssessment) => {
      const detector = detectorForSystem({
        ...{ system: 'network', title: 'Network', kinds, initialMemory: {} },
        ...{ queries: () => [], readsEndpoint: () => false, record() {}, assess: () => assessment },
      });
      const memory = structuredClone(detector.initialMemory);
      detector.passTime(memory, 0, ignoring('network/ovh1'));
      return memory.report;
    };
    const report = { system: 'network', title: 'Network', troubles: [] };
    expect(reportOf(assessed({ advice, ended: {} }))).toEqual({ ...report, advice: [advice[1]] });
    expect(reportOf(healthy)).toEqual({ ...report, advice: [] });
  });

  test('a key of which nothing is said is not healthy', () => {
    const { isHealthy } = assessEnds(new Map([[key, { isHealthy: true }]]));
    expect([isHealthy(key), isHealthy('network/ovh2/bond0')]).toEqual([true, false]);
  });
});
