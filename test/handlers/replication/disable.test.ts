import { expect, test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { off, underHa } from '../../support/commands/scenario.ts';
import { conflict, disabled, theJob } from './given.ts';

const looksAt = (node: string) => ({ steps: [{ probe: { want: true }, observes: { nodes: [node], vmids: [103] } }] });

test.each<Row>([
  ['refuses a disabled job', conflict(/already/), disabled],
  ['checks the copy on the target afterwards', looksAt('ovh3'), off('ovh2')],
  ['checks the node of the guest if that is away', looksAt('ovh1'), off('ovh1')],
])('replication disable %s', (_name, expected, ...given) =>
  expectPlan('replication disable', expected, theJob, ...given),
);

test('replication disable says what it does not prevent', () =>
  expectPlan(
    'replication disable',
    {
      title: /^Disable/,
      refusal: /disabled$/,
      dangers: [],
      facts: [/^Schedule: /],
      preview: { lines: [/not stopped/], dangers: [{ code: 'caution' }, { code: 'caution' }] },
    },
    theJob,
  ));

const warning = (end: RegExp) => ({ preview: { dangers: [expect.anything(), { says: end }] } });

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of a move by HA', warning(/which HA may do by itself\.$/), underHa(103)],
  ['does not do so for a guest that HA leaves alone', warning(/if the guest moves there\.$/), underHa(103, { requested: 'ignored' })],
])('replication disable %s', (_name, expected, ...given) =>
  expectPlan('replication disable', expected, typed({ job: '103-0' }), ...given),
);
