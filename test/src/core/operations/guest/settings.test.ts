import { test } from 'vitest';
import type { GuestSetting } from '../../../../../src/core/cluster/guest-settings.ts';
import { world } from '../../../../support/commands/scenario.ts';
import { expectProbeAnswer, gone, is, type Row, VM } from '../probe-answers.ts';

const sizes = { kind: 'guest-settings', ...VM, values: { cores: '4', memory: '' } } as const;
const has = (settings: Record<string, GuestSetting>) => world({ settings: { 200: settings } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is so where all values hold', sizes, is('already', '(default)', { result: { waiting: [] } }), has({ cores: { now: '4' } })],
  ['is absent where one differs', sizes, is('absent'), has({ cores: { now: '4' }, memory: { now: '1' } })],
  ['is absent where another value is pending', sizes, is('absent', 'cores 2'), has({ cores: { now: '4', next: '2' } })],
  ['is unknown without the guest', sizes, is('unknown'), gone(200)],
])('the probe guest-settings %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe guest-settings names those that wait, and has the call made again', () =>
  expectProbeAnswer(
    sizes,
    is('already', '', { result: { waiting: ['memory'] }, again: true }),
    has({ cores: { now: '4' }, memory: { now: '1', next: null } }),
  ));
