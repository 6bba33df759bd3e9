import { expect, test } from 'vitest';
import { Timeline, told } from '../../timeline.ts';

/** Node ovh2 is lost and not yet fenced. It ran 103 under HA with a replica on ovh3, and 102 without HA. */
function outage(prepare: (line: Timeline) => unknown = () => {}): Timeline {
  const line = new Timeline().guest(103, 'web', 'ovh2', { target: 'ovh3' }).guest(102, 'plain', 'ovh2', { ha: false });
  prepare(line);
  return line.until(50).node('ovh2', { up: false }).until(130);
}

const alertOf = ({ observations }: Pick<Timeline, 'observations'>) =>
  told(observations).findLast(({ kind, node }) => kind === 'node-lost' && node === 'ovh2')?.text;

const withRule = (fields: object) => (line: Timeline) => {
  line.haRules = [{ rule: 'r', type: 'node-affinity', resources: 'ct:103', strict: 1, ...fields }];
};

// biome-ignore format: this is a table
test.each<[string, (line: Timeline) => unknown, string]>([
  ['no other node is allowed', withRule({ affinity: 'negative', nodes: 'ovh1,ovh3' }), 'HA cannot start 103 web'],
  ['a node without a replica is allowed', withRule({ nodes: 'ovh1,ovh2,ovh3' }), 'may choose one that has no replica'],
  ['the rule is not understood', withRule({ nodes: 'ovh3', invert: 1 }), 'does not understand "invert"'],
  ['the kind of rule is new', withRule({ type: 'zone-affinity' }), 'does not understand the type of an HA rule'],
  ['the disks may be on that node only', (line) => delete line.jobs['103-0'], 'only for disks on shared storage'],
  ['HA ignores the guest', (line) => line.service('ct:103', { request: 'ignored' }), 'not started elsewhere: 102 plain, 103 web'],
  ['HA is disarmed', (line) => Object.assign(line, { armed: 'disarmed' }), 'HA is disarmed'],
])('no start is promised if %s', (_, prepare, words) => {
  const text = alertOf(outage(prepare));
  expect(text).toContain(words);
  expect(text).not.toContain('HA will start');
});

test('no start is promised while the rules cannot be read', () => {
  const observations = outage().observations.map((one) =>
    one.endpoint === '/cluster/ha/rules' ? { ...one, status: 500, data: undefined } : one,
  );
  expect(alertOf({ observations })).toContain('That is not certain, because the HA rules have not been read');
});

test('the alert names the guests that HA will and will not restart, but none that a person has recovered', () => {
  const line = outage();
  expect(alertOf(line)).toContain('HA will start 103 web on another node after fencing, but not 102 plain.');
  line.guests[102]!.node = 'ovh1';
  expect(alertOf(line.until(170))).toContain('HA will start 103 web on another node after fencing.');
});

test('the promise is withdrawn while a second failure takes the quorum away', () => {
  const line = outage().node('ovh3', { up: false }).node('ovh1', { quorate: false }).until(170);
  expect(alertOf(line)).toContain('HA needs quorum to start 103 web');
  line.node('ovh3', { up: true }).node('ovh1', { quorate: true }).until(220);
  expect(alertOf(line)).toContain('HA will start 103 web');
});
