import { test } from 'vitest';
import { has, refused } from '../../../support/commands/outcomes.ts';
import { expectSshPlan, HAS_ACCESS, NO_LIMIT, queuedRemoval, type Row, stampIn } from '../scenario.ts';

const tooLong = refused('bad-input', 'longer than the config allows: 30 d', 'for:30d');

test.each<Row>([
  ['access lasts as house.ssh.lease says', { config: { lease: 14_400 } }, { intent: { lease: 14_400 } }],
  ['the longest time may be asked for', { typed: { for: '30d' } }, { title: has(', 30 days') }],
  ['a day more is refused', { typed: { for: '31d' } }, tooLong],
  ['for:never is refused by default', { typed: { for: 'never' } }, refused('bad-input', 'no access without an end')],
  ['longest: never allows for:never', { typed: { for: 'never' }, config: NO_LIMIT }, { risks: ['no-expiry'] }],
  [
    'a date beyond the longest time is refused',
    { typed: { until: '2027-03-01' } },
    refused('bad-input', 'longer than the config allows'),
  ],
  ['a year is refused', { typed: { for: '1y' } }, tooLong],
])('%s', (_name, ...row) => expectSshPlan('ssh grant', ...row));

const [IN_A_WEEK, USUAL] = [stampIn(7 * 86_400), { intent: { lease: 28_800 } }];
const NO_END = { grants: [{ until: undefined }] };

// biome-ignore format: this is a table
test.each<Row>([
  ['keeps a later end', { typed: { sudo: 'yes' } }, { intent: { until: IN_A_WEEK, sudo: true } }],
  ['shortens with for:', { typed: { for: '1h' } }, { intent: { lease: 3600 } }],
  ['extends an earlier end', { grants: [{ until: stampIn(28_800) }] }, USUAL],
  ['keeps access with no end', NO_END, { title: has('with no end'), risks: ['no-expiry'] }],
  ['adds no sudo for longer than the config allows', { ...NO_END, typed: { sudo: 'yes' } }, refused('bad-input', 'new sudo')],
  ['takes no end from another guest of that number', { grants: [{ until: IN_A_WEEK, identity: 'BC:24:11:00:09:99' }], users: [] }, USUAL],
  ['keeps a later end after a new MAC address', { grants: [{ until: IN_A_WEEK, identity: 'BC:24:11:00:09:99' }] }, { intent: { until: IN_A_WEEK } }],
  ['takes no end from access that is being removed', queuedRemoval(), USUAL],
])('a second grant %s', (_name, ...row) =>
  expectSshPlan('ssh grant', ...row, { ...HAS_ACCESS, grants: [{ until: IN_A_WEEK }], config: { lease: 28_800 } }),
);
