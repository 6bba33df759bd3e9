import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { guest, off, ruled, unanswered, underHa } from '../../support/commands/scenario.ts';

/** No card asks people to wait for HA, or warns of it, for a guest that HA would leave alone. */

const ignored = underHa(103, { requested: 'ignored' });
const ONLY_THE_NODE = /^wait until the node is back, since HA does not manage this guest\..*ct recover vmid:103$/;

// biome-ignore format: this is a table
test.each<Row>([
  ['on an offline node names HA for one of its guests', { next: /or until HA has moved the guest$/ }, ruled(103, { ovh1: 1, ovh3: 1 })],
  ['on an offline node offers the recovery of any other guest', { next: ONLY_THE_NODE }, ignored],
  ['on an offline node says why HA leaves a guest there', { next: /HA does not move the guest: it is frozen or in error/ }, underHa(103, { crmState: 'freeze' })],
  ['on an offline node promises nothing if HA cannot be read', { next: /^wait until the node is back$/ }, unanswered('haPlacements')],
])('ct start %s', (_name, expected, ...given) =>
  expectPlan(
    'ct start',
    expected,
    guest(103, { node: 'ovh1', status: 'unknown' }),
    off('ovh1'),
    typed({ vmid: '103' }),
    ...given,
  ),
);
