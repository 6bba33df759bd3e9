import { test } from 'vitest';
import { api, expectProbeAnswer, is, type Row } from './probe-answers.ts';

const wanted = { kind: 'replication-settings', id: '103-0', schedule: '02:00', rate: 0 } as const;
const job = (parts: object) => api('/cluster/replication/103-0', { id: '103-0', target: 'ovh3', ...parts });

test.each<Row>([
  ['takes a job without a limit for one with the rate 0', wanted, is('already'), job({ schedule: '02:00' })],
  ['is absent while the limit is there', wanted, is('absent', 'rate 5'), job({ schedule: '02:00', rate: 5 })],
  ['is absent with another schedule', wanted, is('absent', '03:00'), job({ schedule: '03:00' })],
  ['is unknown without the job', wanted, is('unknown', 'no replication job')],
])('the probe replication-settings %s', (_name, ...row) => expectProbeAnswer(...row));
