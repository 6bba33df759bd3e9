import { test } from 'vitest';
import { api, apiFails, CT, expectProbeAnswer, gone, is, type Row, UNANSWERED } from '../probe-answers.ts';

const inPool = (pool?: string) => api('/cluster/resources', [{ ...CT, id: 'lxc/103', pool }]);
const pool = (name: string) => ({ kind: 'guest-pool', ...CT, pool: name }) as const;

test.each<Row>([
  ['it is in that pool', pool('web'), is('already', 'in pool web'), inPool('web')],
  ['it is in another', pool('web'), is('absent', 'in pool data'), inPool('data')],
  ['it is in none yet', pool('web'), is('absent', 'no pool'), inPool()],
  ['it has left its pool', pool(''), is('already', 'no pool'), inPool()],
  ['it has not left it', pool(''), is('absent', 'in pool web'), inPool('web')],
  ['a guest that is not listed has not left its pool', pool(''), is('unknown', 'no longer sees'), gone(103)],
  ['the list cannot be read', pool(''), UNANSWERED, apiFails('/cluster/resources')],
])('the probe guest-pool %s', (_name, ...row) => expectProbeAnswer(...row));
