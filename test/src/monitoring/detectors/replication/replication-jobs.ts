import { NOW } from '../../sample-resources.ts';

export const row = (more: object = {}) => ({
  id: '103-0',
  type: 'local',
  guest: 103,
  jobnum: 0,
  source: 'ovh2',
  target: 'ovh3',
  schedule: '*/5',
  vmtype: 'lxc',
  last_sync: NOW - 100,
  last_try: NOW - 100,
  next_sync: NOW + 200,
  fail_count: 0,
  duration: 4.2,
  ...more,
});
export const LIST = '/nodes/ovh2/replication';
export const CONFIG = '/cluster/replication';
export const failing = (count: number, at: number, error = 'command failed: exit code 1') =>
  row({ fail_count: count, last_sync: NOW - 100, last_try: at - 10, next_sync: at + 300, error });
export const unreachable =
  "command '/usr/bin/ssh root@10.0.0.2 -- pvesr prepare-local-job 103-0' failed: exit code 255";
