import { expect, test } from 'vitest';
import type { GuestRow } from '../../../../src/monitoring/detection/resources.ts';
import { TrafficMeter } from '../../../../src/monitoring/polling/traffic-meter.ts';

const FIRST = { uptime: 100, diskread: 1000, diskwrite: 2000, netin: 50, netout: 50 };
const LATER = { uptime: 130, diskread: 1300, diskwrite: 2600, netin: 350, netout: 50 };
const RATES = { vmid: 200, disk: 30, network: 10, seconds: 30, at: 1 };

test.each<[string, readonly Partial<GuestRow>[], readonly object[]]>([
  ['one list gives no rate', [], []],
  ['two lists give the growth for each second of uptime', [LATER], [RATES]],
  ['a list that has not been renewed leaves the rates as they were', [LATER, LATER], [RATES]],
  ['a restart gives none', [{ ...LATER, uptime: 20 }], []],
  ['a migration gives none', [{ ...LATER, node: 'ovh2' }], []],
  ['a stop ends them', [LATER, { status: 'stopped', uptime: 0 }], []],
  ['a total that fell is unknown', [{ ...LATER, diskwrite: 1 }], [{ ...RATES, disk: undefined }]],
  [
    'no counted write is unknown, as for a container on ZFS',
    [
      { ...FIRST, uptime: 110, diskwrite: 0 },
      { ...LATER, diskwrite: 0 },
    ],
    [{ vmid: 200, disk: undefined, network: 15, seconds: 20, at: 2 }],
  ],
  [
    'all bytes since the start are not taken for those since a missed status query',
    [{ ...FIRST, uptime: 110, diskread: 0, diskwrite: 0 }, LATER],
    [{ vmid: 200, disk: undefined, network: 15, seconds: 20, at: 2 }],
  ],
  ['a total that is missing is unknown', [{ ...LATER, netin: undefined }], [{ ...RATES, network: undefined }]],
])('%s', (_, later, expected) => {
  const meter = new TrafficMeter();
  for (const [at, row] of [FIRST, ...later].entries())
    meter.see([{ type: 'qemu', vmid: 200, node: 'ovh1', status: 'running', template: false, ...row }], at);
  expect(meter.traffic).toEqual(expected);
});
