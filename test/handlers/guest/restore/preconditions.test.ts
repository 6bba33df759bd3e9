import { expect, test } from 'vitest';
import {
  assertBotSurvives,
  assertHaKeepsOff,
  assertNewDisksSurvive,
  assertUnprotected,
} from '../../../../handlers/guest/restore/preconditions.ts';
import type { GuestDetail, Volume } from '../../../../src/core/cluster/cluster.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';

const guest = (more: Partial<GuestDetail> = {}) =>
  ({ type: 'lxc', vmid: 103, status: 'running', protection: false, ...more }) as GuestDetail;
const warnedOf = (code: string) => ({ risks: [{ code }] }) as never;
const LOST = [{ storage: 'tank', volid: 'tank:subvol-103-disk-0' }] as Volume[];

// biome-ignore format: this is a table
test.each<[string, () => void, RegExp?]>([
  ['a guest without protection', () => assertUnprotected(guest())],
  ['a protected guest', () => assertUnprotected(guest({ protection: true })), /protection is on/],
  ['the running guest of the bot', () => assertBotSurvives(guest(), warnedOf('carries-bot')), /seems to run Bascule/],
  ['a stopped guest with its address', () => assertBotSurvives(guest({ status: 'stopped' }), warnedOf('carries-bot'))],
  ['a running guest with another danger', () => assertBotSurvives(guest(), warnedOf('interrupts'))],
  ['a guest that HA keeps running', () => assertHaKeepsOff(guest(), true), /HA is set to keep/],
  ['a guest that HA leaves off', () => assertHaKeepsOff(guest(), false)],
  ['a container on the storage of its lost disk', () => assertNewDisksSurvive(guest(), LOST, { rootfs: 'tank:8' }), /disk-0 is lost/],
  ['a container on another storage', () => assertNewDisksSurvive(guest(), LOST, { rootfs: 'other:8' })],
  ['a VM on the storage of its lost disk', () => assertNewDisksSurvive(guest({ type: 'qemu' }), LOST, { storage: 'tank' })],
])('the overwrite of %s', async (_, check, refusal) => {
  expect(await orRefusal(check, ({ why }) => why)).toEqual(refusal && expect.stringMatching(refusal));
});
