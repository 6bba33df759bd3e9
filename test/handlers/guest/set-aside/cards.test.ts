import { expect, test } from 'vitest';
import { resultOfSetAsides } from '../../../../handlers/guest/set-aside/cards.ts';
import type { OnwardWay } from '../../../../handlers/guest/set-aside/intent.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../../src/core/text/folded.ts';
import { formatCommandLine } from '../../../../src/core/text/format-command-line.ts';
import { withoutUnknownClusters } from '../../../../src/requests/cards/as-posted.ts';

const done = (vmid: number, way: OnwardWay['way'], more = {}) => ({
  cluster: 'prod',
  target: { id: String(vmid), name: `g${vmid}` },
  intent: { asideBy: 'bot', type: 'lxc', node: 'virt1', wasRunning: true, onward: { cluster: 'spare', way }, ...more },
});

// biome-ignore format: this is a table
test.each<[string, object[], string[]]>([
  ['restores in start order', [done(100, 'restore'), done(101, 'restore', { startOrder: 1 })], ['restore 101,100 yes yes spare']],
  ['starts no guest that was stopped', [done(100, 'restore'), done(101, 'restore', { wasRunning: false })], ['restore 100 yes yes spare', 'restore 101 yes no spare']],
  ['overwrites one guest at a time', [done(100, 'overwrite'), done(101, 'overwrite')], ['restore 100 yes yes spare', 'restore 101 yes yes spare']],
  ['finishes what a changed config has left', [done(100, 'restore', { asideBy: 'second-request' })], ['shutdown 100 yes prod', 'restore 100 yes yes spare']],
  ['fetches the current twins with a backup', [done(100, 'fetch'), done(101, 'fetch')], ['shutdown 100,101 yes yes spare']],
])('the result %s, and names the other cluster only in its buttons and their commands', (_, plans, expected) => {
  const { lines = [], offers = [] } = resultOfSetAsides(plans as never);
  expect(offers.map(({ command, options }) => [command, ...Object.values(options)].join(' '))).toEqual(expected);
  for (const { command, options } of offers)
    expect(lines.map(cardTextAsString).join()).toContain(formatCommandLine(command, options));
  const card = withLinesFolded({ title: '', tone: 'good', lines } as const);
  const shown = withoutUnknownClusters(card, (cluster) => cluster === 'prod');
  expect(JSON.stringify([shown, offers.map(({ label }) => label)])).not.toContain('spare');
});

// biome-ignore format: this is a table
test.each([
  ['bot', ['The disks are kept.', /^Next: restore/, /^Restore and start 100 there: /], ['Restore and start 100 there']],
  ['second-request', [/^Next: finish/, /^Finish setting aside: /], ['Finish setting aside']],
  ['root', [/^Next: type/], []],
])('a guest that is set aside by %s has one step, and only its button is green', (asideBy, expected, green) => {
  const { lines = [], offers = [] } = withLinesFolded(resultOfSetAsides([done(100, 'restore', { asideBy })] as never));
  expect(lines.map(cardTextAsString)).toEqual(expected.map((line) => expect.stringMatching(line)));
  expect(offers.filter(({ style }) => style === 'primary').map(({ label }) => label)).toEqual(green);
});
