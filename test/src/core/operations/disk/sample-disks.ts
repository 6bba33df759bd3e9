import type { GuestSetting } from '../../../../../src/core/cluster/guest-settings.ts';
import { world } from '../../../../support/commands/scenario.ts';

export const DISK = 'local-zfs:vm-200-disk-1';
export const OLD = 'local-zfs:vm-200-disk-0';
export const OTHER = 'tank:vm-200-disk-9';
export const scsi1 = (setting: GuestSetting, key = 'scsi1') => world({ settings: { 200: { [key]: setting } } });
export const pending = { result: 'pending' };
