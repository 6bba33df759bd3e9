import { expect, test } from 'vitest';
import { readAcceptedTwins, twinsAlertKey } from '../../../../src/core/twins/accepted.ts';

function silenceOf(cluster: string, key: string, more: object = {}) {
  const state = { key, kind: 'guest-twin-runs', severity: 'critical', parts: [], guests: [{ vmid: 101 }] };
  return { id: 's1', cluster, reason: 'lab', by: 'alice', alerts: [key], accepted: [state], ...more };
}

// biome-ignore format: one case on each line
test.each<[string, object, number[]]>([
  ['the silence of this cluster’s alert accepts the pair', silenceOf('prod', twinsAlertKey('spare')), [101]],
  ['so does that of the other cluster’s quiet alert', silenceOf('spare', `${twinsAlertKey('prod')}/found`), [101]],
  ['a pair with a third cluster is another', silenceOf('prod', twinsAlertKey('lab')), []],
  ['a silence that has ended accepts nothing', silenceOf('prod', twinsAlertKey('spare'), { until: 999 }), []],
  ['nor does one of the whole guest', silenceOf('prod', twinsAlertKey('spare'), { alerts: undefined, vmid: 101 }), []],
])('%s', async (_, value, vmids) => {
  const kept = { entries: async () => [{ key: 's1', value }] as never };
  expect([...(await readAcceptedTwins(kept, ['prod', 'spare'], 1000))]).toEqual(vmids);
});
