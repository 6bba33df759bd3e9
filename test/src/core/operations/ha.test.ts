import { test } from 'vitest';
import { underHa } from '../../../support/commands/scenario.ts';
import { api, apiFails, expectProbeAnswer, is, OUR_MARK, type Row, UNANSWERED } from './probe-answers.ts';

const entry = (want: Record<string, string> | null) =>
  ({ kind: 'ha-entry', of: 'resources', id: 'ct:103', want }) as const;
const ENTRY = '/cluster/ha/resources/ct:103';
const has = (settings: object) => api(ENTRY, settings);

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without the entry', entry({}), is('absent')],
  ['is so where it is to be gone', entry(null), is('already')],
  ['is absent while that one is there', entry(null), is('absent'), has({})],
  ['does not take an unread entry for none', entry(null), UNANSWERED, apiFails(ENTRY)],
  ['is done with our mark', entry({ state: 'stopped' }), is('done'), has({ state: 'stopped', comment: OUR_MARK })],
  ['names the setting that differs', entry({ state: 'stopped', group: 'a' }), is('absent', /: state$/), has({ group: 'a', comment: OUR_MARK })],
  ['knows the defaults that Proxmox leaves out', entry({ state: 'started', failback: '1', strict: '0', group: '' }), is('already'), has({ group: null })],
  ['does not take missing failback for none', entry({ failback: '0' }), is('absent'), has({})],
  ['takes "enabled" for "started"', entry({ state: 'started' }), is('already'), has({ state: 'enabled' })],
  ['compares lists in any order, without the priority 0', entry({ nodes: 'b:0,a:10', resources: 'ct:2,ct:1' }), is('already'), has({ nodes: 'a:10, b', resources: 'ct:1,ct:2' })],
  ['tells other priorities apart', entry({ nodes: 'a:1' }), is('absent'), has({ nodes: 'a' })],
])('the probe ha-entry %s', (_name, ...row) => expectProbeAnswer(...row));

const haStopped = { kind: 'ha-stopped', sid: 'ct:103' } as const;

test.each<Row>([
  ['is done once the manager says so', haStopped, is('done'), underHa(103, { crmState: 'stopped' })],
  ['is absent while that is only asked for', haStopped, is('absent'), underHa(103, { requested: 'stopped' })],
  ['does not go by another guest', haStopped, is('absent', 'unknown'), underHa(110, { crmState: 'stopped' })],
])('the probe ha-stopped %s', (_name, ...row) => expectProbeAnswer(...row));
