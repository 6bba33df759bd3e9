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
  ['a total that fell is unknown', [{ ...LATER, diskwrite: 0 }], [{ ...RATES, disk: undefined }]],
  ['a total that is missing is unknown', [{ ...LATER, netin: undefined }], [{ ...RATES, network: undefined }]],
])('%s', (_, later, expected) => {
  const meter = new TrafficMeter();
  for (const [at, row] of [FIRST, ...later].entries())
    meter.see([{ type: 'qemu', vmid: 200, node: 'ovh1', status: 'running', template: false, ...row }], at);
  expect(meter.traffic).toEqual(expected);
});
