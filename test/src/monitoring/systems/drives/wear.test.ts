import { expect, test } from 'vitest';
import { daily, lists, notified, ssd } from './drives-driver.ts';

const wears = (...values: unknown[]) => lists(...values.map((wearout) => [ssd({ wearout })]));

test('wear that counts upwards, wavers or is not known is no alert', () => {
  expect([wears(1, 2, 2, 3), wears(99, 100, 100), wears('N/A', 'N/A'), wears(200, 199)].flat()).toEqual([]);
});

test('wear that stands very low is posted at the second reading, and that of an NVMe drive at once', () => {
  expect([wears(2), wears(2, 2)]).toEqual([[], ['opens warning: Drive WORN on ovh1: /dev/sda, 2 % of its life left']]);
  expect(lists([ssd({ type: 'nvme', wearout: -4 })])).toEqual([
    'opens error: Drive WORN on ovh1: /dev/sda, 0 % of its life left',
  ]);
});

test('wear that falls fast is posted long before it is low, and stays open when it can no longer be read', () => {
  expect(wears(60, 58, 56, 'N/A')).toEqual([
    'opens warning: Drive wears FAST on ovh1: /dev/sda, 56 % of its life left',
  ]);
});

test('wear notifies again when only days are left', () => {
  expect(notified([11, 10, 9, 5, 4].map((wearout) => ({ 'disks/list': [ssd({ wearout })] })))).toEqual([
    '10 % of its life left',
    '5 % of its life left',
  ]);
});

test('wear in the attribute that counts upwards is no alert, however long it stands', () => {
  const attributes = [{ id: '230', name: 'Media_Wearout_Indicator', value: 1, raw: '0x011a0014011a' }];
  const day = { 'disks/list': [ssd()], 'disks/smart?disk=/dev/sda': { health: 'PASSED', attributes } };
  expect(daily(day, day, day)).toEqual([]);
});
