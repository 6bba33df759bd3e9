import { test } from 'vitest';
import { api, expectProbeAnswer, is, type Row } from './probe-answers.ts';

const noout = (value: number) => api('/cluster/ceph/flags/noout', value);

test.each<Row>([
  ['is so where the flag is set', { kind: 'ceph-noout', want: true }, is('already', 'is set'), noout(1)],
  ['is absent where it is not', { kind: 'ceph-noout', want: true }, is('absent', 'not set'), noout(0)],
  ['is so where it is to be unset', { kind: 'ceph-noout', want: false }, is('already'), noout(0)],
])('the probe ceph-noout %s', (_name, ...row) => expectProbeAnswer(...row));
